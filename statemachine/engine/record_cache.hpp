#pragma once

// Records that were read or asked for a while ago, so that keys which are used often cost no lookup in
// RocksDB, which takes ten times as long: whether a key is there must be known even for a blind SET, to count
// keys and deadlines. Only a memory of the database: it always says what a lookup would say, and results
// never depend on what is in it.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "statemachine/engine/data_format.hpp"

namespace kiwi {

class RecordCache {
 public:
  static constexpr std::size_t kMaxItemBytes = 4096;  // of a key and its payload

  struct Line {
    std::string_view key;        // in the memory that `record.payload` keeps
    data_format::Record record;  // with a payload of its own
    bool used = false;
    bool present = false;  // there is a row
  };

  /// Takes no more memory than this, and hardly any before the first use. 0: caches nothing.
  explicit RecordCache(std::uint64_t most_bytes);

  /// Null: ask the database. Valid until the next change.
  const Line* find(std::uint64_t hash, std::string_view key) const { return shard(hash).find(hash, key); }
  /// As those of Generation: three steps that ask the CPU for what find() and a reader will look at.
  bool fetch_place(std::uint64_t hash) const { return shard(hash).fetch_place(hash); }
  bool fetch_entry(std::uint64_t hash) const { return shard(hash).fetch_entry(hash); }
  bool fetch_content(std::uint64_t hash) const { return shard(hash).fetch_content(hash); }
  void put(std::uint64_t hash, std::string_view key, const data_format::Meta& meta,
           std::string_view payload) {
    shard(hash).put(hash, key, &meta, payload);
  }
  /// For a record that nobody has asked for yet: three quarters of the bytes are not used up. put() may still
  /// throw out another one, where all lines of a set are taken.
  bool has_room_to_spare(std::uint64_t hash) const { return shard(hash).has_room_to_spare(); }
  void put_absent(std::uint64_t hash, std::string_view key) { shard(hash).put(hash, key, nullptr, {}); }
  /// The key has changed, or will.
  void forget(std::uint64_t hash, std::string_view key) { shard(hash).forget(hash, key); }
  /// Quick: what was in it is destroyed in pieces of 256 KiB, one with each of the next calls that change
  /// something. All at once would take a second for a gigabyte.
  void clear();
  /// What was cleared and is not destroyed yet included.
  std::uint64_t bytes() const;

 private:
  /// A small cache for a share of the keys: what one change may have to move or throw out is bounded, however
  /// large the whole is. It may be made on the thread that sends heartbeats.
  class Shard {
   public:
    explicit Shard(std::uint64_t most_bytes) : most_bytes_(most_bytes) {}

    const Line* find(std::uint64_t hash, std::string_view key) const;
    bool fetch_place(std::uint64_t hash) const;
    bool fetch_entry(std::uint64_t hash) const;
    bool fetch_content(std::uint64_t hash) const;
    /// Without `meta`: there is no row.
    void put(std::uint64_t hash, std::string_view key, const data_format::Meta* meta,
             std::string_view payload);
    void forget(std::uint64_t hash, std::string_view key);
    std::uint64_t bytes() const { return lines_.size() * kLineBytes + content_bytes_; }
    bool has_room_to_spare() const { return bytes() < most_bytes_ / 4 * 3; }
    /// What is in it goes into the one that is returned.
    Shard clear() { return std::exchange(*this, Shard(most_bytes_)); }

   private:
    static constexpr std::size_t kWays = 8;  // lines in which a key may lie
    static constexpr std::uint64_t kLineBytes = sizeof(Line) + sizeof(std::uint64_t);
    static constexpr std::size_t kFirstLines = 64;

    static std::uint64_t content_bytes(const Line& line);
    /// For a key that is not here: a free line, perhaps after another key had to go.
    std::size_t place_for(std::uint64_t hash);
    void empty(Line& line);
    /// Makes the table twice as large if there is room for that beside what it holds.
    bool grow();
    /// Of some key with this hash; null: none.
    const Line* any_with(std::uint64_t hash) const;
    std::size_t set_of(std::uint64_t hash) const { return (hash & (lines_.size() / kWays - 1)) * kWays; }

    std::uint64_t most_bytes_;
    // Sets of kWays lines, a power of two of them. The hashes of a set are one look into memory.
    std::vector<std::uint64_t> hashes_;
    std::vector<Line> lines_;
    std::size_t used_ = 0;
    std::uint64_t content_bytes_ = 0;
    std::size_t next_out_ = 0;  // whose turn it is to go
  };

  /// By other bits than those that choose the line.
  const Shard& shard(std::uint64_t hash) const { return shards_[(hash >> 32) % shards_.size()]; }
  /// For a change, which also destroys a piece of what was cleared.
  Shard& shard(std::uint64_t hash) {
    if (!old_.empty())
      old_.pop_back();
    return shards_[(hash >> 32) % shards_.size()];
  }

  std::vector<Shard> shards_;
  std::vector<Shard> old_;  // cleared
};

}  // namespace kiwi
