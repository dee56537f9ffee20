#pragma once

// The next zeroes of a write-ahead-log file (zeroed_ahead.hpp), written by another thread before they are
// needed: whoever syncs a record then hardly ever waits for a megabyte of zeroes. It writes past the page
// cache, in small pieces, so that the syncs of others fit in between.

#include <rocksdb/file_system.h>

#include <cstdint>
#include <functional>
#include <memory>

namespace kiwi::storage {

/// Runs a job soon, on a thread that may wait for the disk. Any thread may call it.
using RunAside = std::function<void(std::function<void()> job)>;

/// One user at a time, who writes the file below what reach() says.
class ZeroesAside {
 public:
  /// A disk that asks for more cannot be served.
  static constexpr std::size_t kMostAlignment = 4096;

  /// `file`: a direct handle (O_DIRECT) of its own on the file. `stretch_bytes`: a multiple of its alignment.
  ZeroesAside(std::unique_ptr<rocksdb::FSWritableFile> file, RunAside run, std::uint64_t stretch_bytes);
  ~ZeroesAside();  // as stop()
  ZeroesAside(const ZeroesAside&) = delete;
  ZeroesAside& operator=(const ZeroesAside&) = delete;

  /// Before an append that ends at `end`, when zeroes lie up to `to`: up to where they lie now. When less
  /// than half a stretch is left, more are begun: enough for some appends like this one, a stretch at most.
  /// What is below `end` is not waited for unless it is being written; the caller writes it.
  std::uint64_t reach(std::uint64_t end, std::uint64_t to);
  /// As AsideSyncs::failure(). Nothing is written after a sync that failed.
  rocksdb::IOStatus failure() const;
  /// Waits for what is being written; nothing is written afterwards.
  void stop();

 private:
  struct Work;
  std::shared_ptr<Work> work_;  // shared with the job
  RunAside run_;
  std::uint64_t stretch_bytes_;
  std::uint64_t last_end_ = 0;  // of the append before
};

}  // namespace kiwi::storage
