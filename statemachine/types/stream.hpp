#pragma once

// A stream. Tree 0 has its entries; trees 1 to 4 have its consumer groups (stream_group.hpp).
//
//   header:  last ID | greatest deleted ID | be64 entries added | be64 numbers given to groups and consumers
//   tree 0:  ID -> for each field and each value: length | bytes
//   length:  u8 if it is below 255, else 0xff | be32

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/transaction/collection.hpp"
#include "statemachine/types/stream_id.hpp"

namespace kiwi {

/// What a stream remembers of entries that it may not have any more.
struct StreamHistory {
  StreamId last_id;
  StreamId max_deleted_id;  // by XDEL: trimming does not count
  std::uint64_t entries_added = 0;
  friend bool operator==(const StreamHistory&, const StreamHistory&) = default;
};

/// A handle: all copies see the same stream.
class Stream {
 public:
  static constexpr auto kType = data_format::ValueType::stream;

  explicit Stream(Collection& collection) : collection_(&collection) {}

  /// A stream exists from its first set_history() or group on, also without entries.
  bool exists() const { return collection_->exists(); }
  StreamHistory history() const;
  void set_history(const StreamHistory& history);

  std::uint64_t size() const { return entries().size(); }
  /// Of the oldest and of the newest entry; 0-0 if there is none.
  StreamId first_id() const { return id_of_rank(0); }
  StreamId top_id() const { return id_of_rank(size() - 1); }
  /// The number of entries with a smaller ID, and of those with this ID or a smaller one.
  std::uint64_t rank_of(StreamId id) const { return entries().rank_of(id.bytes()); }
  std::uint64_t rank_after(StreamId id) const;
  Tree::Cursor at(std::uint64_t rank) const { return entries().at(rank); }
  /// Nothing: there is no such entry.
  std::optional<Tree::Cursor> find(StreamId id) const;
  static StreamId id_at(const Tree::Cursor& at) { return StreamId::from_bytes(at.key()); }
  /// Field, value, field, value, ... They last until the cursor moves.
  static std::vector<std::string_view> fields_at(const Tree::Cursor& at);

  // These leave the history as it is. The caller keeps its last ID at or above top_id().
  void put(StreamId id, std::span<const std::string_view> fields);
  bool erase(StreamId id) { return entries().erase(id.bytes()); }
  void erase_oldest(std::uint64_t count) { entries().erase_range(0, count); }

  /// Of all five trees, without their roots.
  std::uint64_t pages() const { return collection_->pages(); }

 private:
  friend class StreamGroup;
  Tree& entries() const { return collection_->tree(0); }
  StreamId id_of_rank(std::uint64_t rank) const;
  std::uint64_t numbers_given() const;
  /// One that no group or consumer of this stream ever had.
  std::uint64_t take_number();
  void set_header(const StreamHistory& history, std::uint64_t numbers);

  Collection* collection_;
};

}  // namespace kiwi
