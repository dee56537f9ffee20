#pragma once

// Whether a new table (new_table.hpp) is compressed. Values that are compressed or encrypted already get no
// smaller, and to try is a fifth of the work of writing them. So after a table that gained little the next
// ones are written as they are. Merges always try: this holds until a table is merged.

#include <cstdint>

namespace kiwi {

/// Of one database; not thread-safe.
class CompressionChoice {
 public:
  /// So many tables are not compressed after one that gained little.
  static constexpr unsigned kPlainTables = 7;

  /// Of the next table.
  bool compresses() const { return plain_left_ == 0; }
  /// It is written as compresses() said. Bytes of its keys and values, and of its file.
  void written(std::uint64_t row_bytes, std::uint64_t file_bytes) {
    if (plain_left_ > 0)
      --plain_left_;
    else if (file_bytes > row_bytes - row_bytes / 8)  // RocksDB's own rule for a block
      plain_left_ = kPlainTables;
  }

 private:
  unsigned plain_left_ = 0;
};

}  // namespace kiwi
