#pragma once

// Where the blocks of the data's tables end.
//
// To write, to compress and to read a block costs something whatever its size. A block of 4 KiB holds thirty
// short rows, but only four of 1 KiB. So blocks of long rows are larger. The price: to look up such a row in
// a table reads up to 32 KiB.

#include <cstddef>
#include <memory>

#include "rocksdb/flush_block_policy.h"

namespace kiwi {

/// A block ends before the row that would take it beyond the first size, once it has so many rows; beyond
/// the second size in any case. Bytes of keys and values, before compression.
inline constexpr std::size_t kUsualBlockBytes = 4u << 10;
inline constexpr std::size_t kLeastBlockRows = 16;
inline constexpr std::size_t kMostBlockBytes = 32u << 10;

/// For BlockBasedTableOptions. No reader of a table has to know of it.
std::shared_ptr<rocksdb::FlushBlockPolicyFactory> blocks_sized_by_rows();

}  // namespace kiwi
