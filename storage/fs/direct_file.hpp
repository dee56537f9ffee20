#pragma once

// Files that are written past the page cache (O_DIRECT), where the file system takes that.

#include <rocksdb/file_system.h>

#include <cstddef>
#include <memory>
#include <string>

namespace kiwi::storage {

/// Of offsets, sizes and addresses, in bytes: what asks for more is taken for a disk that refuses.
inline constexpr std::size_t kMostAlignment = 1u << 20;

rocksdb::FileOptions past_the_page_cache(rocksdb::FileOptions options);

/// Writes zeroes over one block of the handle's alignment. False: the handle cannot do that after all.
bool zero_a_block(rocksdb::FSWritableFile& file, std::uint64_t offset, rocksdb::IODebugContext* debug);

/// A new, empty file that takes PositionedAppend() of whole sectors. Null: not here, make it the ordinary
/// way. File systems refuse O_DIRECT when a file is opened, when it is written, or do not say what they do
/// with it; so it is tried with one sector.
std::unique_ptr<rocksdb::FSWritableFile> new_direct_file(rocksdb::FileSystem& base, const std::string& path,
                                                         const rocksdb::FileOptions& options,
                                                         rocksdb::IODebugContext* debug);

}  // namespace kiwi::storage
