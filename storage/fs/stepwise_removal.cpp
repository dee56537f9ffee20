#include "storage/fs/stepwise_removal.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <deque>
#include <mutex>
#include <string>
#include <utility>

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

/// Of a file; closes it.
class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (number_ >= 0) {
      ::close(number_);
    }
  }
  int number() const { return number_; }

 private:
  int number_;
};

/// Files without a name, the oldest first. Any thread.
class Leaving : public std::enable_shared_from_this<Leaving> {
 public:
  Leaving(RunLater later, std::uint64_t step_bytes) : later_(std::move(later)), step_bytes_(step_bytes) {}

  void add(Descriptor file, std::uint64_t bytes) {
    const std::lock_guard lock(mutex_);
    auto waiting = bytes;
    for (const auto& other : files_) waiting += other.bytes;
    if (files_.size() >= kRemovalsWaiting || waiting > kRemovalBytesWaiting) {
      return;  // closed: it is gone
    }
    files_.push_back({std::move(file), bytes});
    if (files_.size() == 1) {
      go_on();
    }
  }

 private:
  struct File {
    Descriptor descriptor;
    std::uint64_t bytes;
  };

  void go_on() {
    later_([self = shared_from_this()] { self->step(); });
  }

  /// One at a time, and nothing else takes a file away or changes it: the disk is not waited for under the
  /// mutex.
  void step() {
    std::unique_lock lock(mutex_);
    auto& file = files_.front();
    lock.unlock();
    const bool cut = file.bytes > step_bytes_ &&
                     ::ftruncate(file.descriptor.number(), static_cast<off_t>(file.bytes - step_bytes_)) == 0;
    if (!cut) {
      file.descriptor = Descriptor(-1);  // the rest, or it cannot be cut
    }
    lock.lock();
    if (cut) {
      file.bytes -= step_bytes_;
    } else {
      files_.pop_front();
    }
    if (!files_.empty()) {
      go_on();
    }
  }

  const RunLater later_;
  const std::uint64_t step_bytes_;
  std::mutex mutex_;
  std::deque<File> files_;
};

class StepwiseRemoval : public rocksdb::FileSystemWrapper {
 public:
  StepwiseRemoval(std::shared_ptr<rocksdb::FileSystem> base, RunLater later, std::uint64_t step_bytes)
      : FileSystemWrapper(std::move(base)),
        step_bytes_(step_bytes),
        leaving_(std::make_shared<Leaving>(std::move(later), step_bytes)) {}
  const char* Name() const override { return "KiwiStepwiseRemoval"; }

  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) override {
    struct stat seen {};
    const bool large = ::lstat(path.c_str(), &seen) == 0 && S_ISREG(seen.st_mode) &&
                       static_cast<std::uint64_t>(seen.st_size) > step_bytes_;
    Descriptor file(large ? ::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1);
    auto status = target()->DeleteFile(path, options, debug);
    // Looked at again without its name: from now on nobody can give it another one.
    if (status.ok() && file.number() >= 0 && ::fstat(file.number(), &seen) == 0 && seen.st_nlink == 0) {
      leaving_->add(std::move(file), static_cast<std::uint64_t>(seen.st_size));
    }
    return status;
  }

 private:
  std::uint64_t step_bytes_;
  std::shared_ptr<Leaving> leaving_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> removing_in_steps(std::shared_ptr<rocksdb::FileSystem> base,
                                                       RunLater later, std::uint64_t step_bytes) {
  return std::make_shared<StepwiseRemoval>(std::move(base), std::move(later), step_bytes);
}

}  // namespace kiwi::storage
