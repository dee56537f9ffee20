#pragma once

// Syncs that one thread makes beside the writer of a log. A device that failed to flush may take the next
// flush for done, and what the failed one lost may have been the writer's. So the writer asks here after each
// sync of its own, and believes none after one that failed (rule 4).

#include <rocksdb/io_status.h>

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <utility>

namespace kiwi::storage {

/// Any thread.
class AsideSyncs {
 public:
  /// `sync` returns an IOStatus. One at a time.
  template <class Sync>
  rocksdb::IOStatus run(Sync sync) {
    {
      const std::lock_guard lock(mutex_);
      ++begun_;
    }
    auto status = sync();
    const std::lock_guard lock(mutex_);
    ++ended_;
    if (!status.ok()) {
      failure_ = status;
    }
    ended_one_.notify_all();
    return status;
  }

  /// Of the first that failed. Waits for one that is under way.
  rocksdb::IOStatus failure() const {
    std::unique_lock lock(mutex_);
    ended_one_.wait(lock, [&, begun = begun_] { return ended_ >= begun; });
    return failure_;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable ended_one_;
  std::uint64_t begun_ = 0, ended_ = 0;
  rocksdb::IOStatus failure_;
};

}  // namespace kiwi::storage
