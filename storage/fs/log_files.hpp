#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace kiwi::storage {

/// The machine's own files (real_env.hpp), those of the log zeroed ahead (zeroed_ahead.hpp) by a thread of
/// RocksDB's.
std::shared_ptr<rocksdb::FileSystem> real_log_files();

}  // namespace kiwi::storage
