#include "storage/fs/direct_file.hpp"

#include <bit>
#include <cstring>
#include <utility>

#include "storage/fs/aligned_bytes.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOStatus;
using rocksdb::Slice;

/// Leaves the file empty.
bool takes_direct_writes(rocksdb::FSWritableFile& file, IODebugContext* debug) {
  return zero_a_block(file, file.GetRequiredBufferAlignment(), debug) && file.Truncate(0, {}, debug).ok();
}

}  // namespace

/// From the smallest address that is to be taken.
bool zero_a_block(rocksdb::FSWritableFile& file, std::uint64_t offset, IODebugContext* debug) {
  const auto alignment = file.GetRequiredBufferAlignment();
  if (!std::has_single_bit(alignment) || alignment < alignof(std::max_align_t) ||
      alignment > kMostAlignment) {
    return false;
  }
  const auto memory = aligned_bytes(2 * alignment, 2 * alignment);
  std::memset(memory.get(), 0, 2 * alignment);
  return file.PositionedAppend(Slice(memory.get() + alignment, alignment), offset, {}, debug).ok();
}

rocksdb::FileOptions past_the_page_cache(rocksdb::FileOptions options) {
  options.use_direct_writes = true;
  options.use_mmap_writes = false;
  return options;
}

std::unique_ptr<rocksdb::FSWritableFile> new_direct_file(rocksdb::FileSystem& base, const std::string& path,
                                                         const rocksdb::FileOptions& options,
                                                         IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSWritableFile> direct;
  if (!base.NewWritableFile(path, past_the_page_cache(options), &direct, debug).ok() ||
      !direct->use_direct_io() || !takes_direct_writes(*direct, debug)) {
    return nullptr;
  }
  return direct;
}

}  // namespace kiwi::storage
