#pragma once

// The machine's own files. Wherever a folder below node/ takes a rocksdb::Env, null means this one.

#include <rocksdb/env.h>

#include <functional>
#include <memory>

namespace kiwi::storage {

/// RocksDB's, but for large files, which leave the disk in steps (stepwise_removal.hpp). One for the process.
std::shared_ptr<rocksdb::FileSystem> real_files();
rocksdb::Env& real_env();

/// Starts the threads in which RocksDB merges and large files are removed, unless they are there.
/// real_files() does that, too.
void start_merge_pool();

/// Soon, on a thread of RocksDB's that may wait for the disk.
void run_in_pool(rocksdb::Env::Priority pool, std::function<void()> job);

inline rocksdb::Env& env_or_real(rocksdb::Env* env) { return env == nullptr ? real_env() : *env; }

}  // namespace kiwi::storage
