#pragma once

// Which keys are there, of those that changes touched a while ago: a SET must know that of its key, to count
// keys and deadlines, and the database would read a block of a file for each. A generation of changes
// (generation.hpp) that leaves memory leaves its keys here, without their payloads. Only a memory of the
// database, as RecordCache is: it always says what a lookup would say.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/engine/data_format.hpp"
#include "statemachine/engine/generation.hpp"

namespace kiwi {

/// The keys of one generation, as the database has them once that is written. Not a Generation without
/// payloads: this takes two thirds of its memory, and the owner destroys it in three steps instead of one per
/// key. Not changed any more: made by one thread, read by another.
class KeyTable {
 public:
  struct Known {
    bool present = false;
    data_format::Meta meta;  // if present
  };

  explicit KeyTable(const Generation& generation);

  bool is_of(const Generation& generation) const { return generation_ == &generation; }
  /// Null: not known here.
  const Known* find(std::uint64_t hash, std::string_view key) const;
  bool empty() const { return rows_.empty(); }
  /// About what it takes in memory.
  std::uint64_t bytes() const;

 private:
  struct Row {
    std::uint64_t hash = 0;
    std::uint32_t key_at = 0;  // in keys_
    std::uint32_t key_bytes = 0;
    Known known;
  };
  /// Half of the hash, and the number of the row, from 1; 0: free. At most two thirds are taken.
  static std::uint64_t place_of(std::uint64_t hash, std::size_t row) { return (hash & ~kRowMask) | row; }
  static constexpr std::uint64_t kRowMask = 0xffff'ffff;

  const Generation* generation_;  // never looked into: it may be gone
  std::vector<std::uint64_t> places_;
  std::vector<Row> rows_;
  std::string keys_;
};

/// Each digest, snapshot and flush ends a generation, so many of them leave little here.
class KeyMemory {
 public:
  /// Takes no more memory than this, but keeps the youngest table in any case.
  explicit KeyMemory(std::uint64_t most_bytes) : most_bytes_(most_bytes) {}

  /// `old` is in the database and leaves memory now; all that changed since is in younger generations.
  /// `table`: what was made of it, or null.
  void take(const Generation& old, std::shared_ptr<const KeyTable> table);
  /// Null: ask the database. Valid until the next change. Only of a key that no generation knows.
  const KeyTable::Known* find(std::uint64_t hash, std::string_view key) const;
  void clear() { tables_.clear(); }

 private:
  /// Each is looked into for a key that none knows.
  static constexpr std::size_t kMostTables = 16;

  std::uint64_t most_bytes_;
  std::deque<std::shared_ptr<const KeyTable>> tables_;  // the youngest first
};

}  // namespace kiwi
