#include "storage/fs/real_env.hpp"

#include <utility>

#include "storage/fs/stepwise_removal.hpp"

namespace kiwi::storage {
namespace {

/// RocksDB merges in this pool. Merges may take long (job_pace.hpp), and the removal of files does not wait
/// for them.
constexpr auto kPool = rocksdb::Env::Priority::LOW;
constexpr int kThreads = 4;

void run_after_pause(std::function<void()> job) {
  run_in_pool(kPool, [job = std::move(job)] {
    rocksdb::Env::Default()->SleepForMicroseconds(1000 * kRemovalPauseMs);
    job();
  });
}

}  // namespace

void start_merge_pool() { rocksdb::Env::Default()->IncBackgroundThreadsIfNeeded(kThreads, kPool); }

void run_in_pool(rocksdb::Env::Priority pool, std::function<void()> job) {
  using Job = std::function<void()>;
  const auto run = [](void* given) { (*std::unique_ptr<Job>(static_cast<Job*>(given)))(); };
  rocksdb::Env::Default()->Schedule(run, std::make_unique<Job>(std::move(job)).release(), pool);
}

std::shared_ptr<rocksdb::FileSystem> real_files() {
  static const auto files = [] {
    start_merge_pool();
    return removing_in_steps(rocksdb::FileSystem::Default(), run_after_pause);
  }();
  return files;
}

rocksdb::Env& real_env() {
  static const auto env = rocksdb::NewCompositeEnv(real_files());
  return *env;
}

}  // namespace kiwi::storage
