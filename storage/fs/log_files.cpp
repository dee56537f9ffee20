#include "storage/fs/log_files.hpp"

#include <rocksdb/env.h>

#include <utility>

#include "storage/fs/real_env.hpp"
#include "storage/fs/zeroed_ahead.hpp"

namespace kiwi::storage {

std::shared_ptr<rocksdb::FileSystem> real_log_files() {
  // RocksDB flushes in this pool, a memtable of a node's data at a time.
  constexpr auto kPool = rocksdb::Env::Priority::HIGH;
  rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(3, kPool);
  return zeroed_ahead(real_files(), kZeroedAheadBytes, [](auto job) { run_in_pool(kPool, std::move(job)); });
}

}  // namespace kiwi::storage
