#pragma once

// A write-ahead-log file whose appends go to the disk past the page cache (O_DIRECT), zeroed ahead
// (zeroed_ahead.hpp). It takes appends of any size, and a sync is what it was: only then is anything durable.
//
// An append that begins and ends at a sector is written directly; records of segments do. Any other goes
// through the page cache, by the handle that writes the zeroes. The kernel keeps the two ways in step, and
// one fdatasync counts for both.
//
// An older file that is written over (segments/segment_files.hpp) takes PositionedAppend() of whole sectors
// instead, and keeps its size when it is closed.

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

#include "storage/fs/zeroes_aside.hpp"

namespace kiwi::storage {

/// Null: not here (direct_file.hpp), make the file the ordinary way.
std::unique_ptr<rocksdb::FSWritableFile> new_direct_wal_file(
    rocksdb::FileSystem& base, const std::string& path, const rocksdb::FileOptions& options,
    std::uint64_t stretch_bytes, const RunAside& aside, rocksdb::IODebugContext* debug);

/// `old_path` under the name `path`, to be written over from its beginning. It does not get shorter, and what
/// lies there stays, but for zeroes in its first block, with which it is tried, and behind its last whole
/// stretch. Null: not here; then it is where it was.
std::unique_ptr<rocksdb::FSWritableFile> direct_wal_file_over(
    rocksdb::FileSystem& base, const std::string& path, const std::string& old_path,
    const rocksdb::FileOptions& options, std::uint64_t stretch_bytes, const RunAside& aside,
    rocksdb::IODebugContext* debug);

}  // namespace kiwi::storage
