#include "storage/db/kept_table.hpp"

#include <algorithm>
#include <cstring>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/db/crc32c.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

/// What a file held when it was written: a checksum of each piece, and the pieces that were read since.
/// Written by one thread; then any may read.
class Pieces {
 public:
  static constexpr std::size_t kBytes = 64 << 10;

  void append(std::string_view data) {
    while (!data.empty()) {
      if (size_ % kBytes == 0) {
        checksums_.push_back(0);
      }
      const auto part = data.substr(0, kBytes - size_ % kBytes);
      checksums_.back() = crc32c(checksums_.back(), part);
      size_ += part.size();
      data.remove_prefix(part.size());
    }
  }
  std::uint64_t size() const { return size_; }

  /// Number n, from `file` when it was not read before.
  IOStatus read(std::uint64_t n, const rocksdb::FSRandomAccessFile& file, const IOOptions& options,
                IODebugContext* debug, std::string_view& piece) {
    const std::lock_guard lock(mutex_);
    if (const auto known = read_.find(n); known != read_.end()) {
      piece = known->second;
      return IOStatus::OK();
    }
    std::string memory(std::min<std::uint64_t>(kBytes, size_ - n * kBytes), '\0');
    rocksdb::Slice result;
    auto status = file.Read(n * kBytes, memory.size(), options, &result, memory.data(), debug);
    if (status.ok() &&
        (result.size() != memory.size() || crc32c(0, result.ToStringView()) != checksums_[n])) {
      // No corruption: the database does not have it.
      status = IOStatus::IOError("a new table is not what was written");
    }
    if (status.ok()) {
      piece = read_.emplace(n, result.ToString()).first->second;
    }
    return status;
  }

 private:
  std::vector<std::uint32_t> checksums_;
  std::uint64_t size_ = 0;
  std::mutex mutex_;
  std::map<std::uint64_t, std::string> read_;
};

class CheckedWriter : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  CheckedWriter(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<Pieces> pieces)
      : FSWritableFileOwnerWrapper(std::move(file)), pieces_(std::move(pieces)) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    pieces_->append(data.ToStringView());
    return target()->Append(data, options, debug);
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& verification, IODebugContext* debug) override {
    pieces_->append(data.ToStringView());
    return target()->Append(data, options, verification, debug);
  }

 private:
  std::shared_ptr<Pieces> pieces_;
};

class CheckedReader : public rocksdb::FSRandomAccessFile {
 public:
  CheckedReader(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::shared_ptr<Pieces> pieces)
      : file_(std::move(file)), pieces_(std::move(pieces)) {}

  IOStatus Read(std::uint64_t offset, std::size_t n, const IOOptions& options, rocksdb::Slice* result,
                char* scratch, IODebugContext* debug) const override {
    const auto end = std::min<std::uint64_t>(pieces_->size(), offset + n);
    std::size_t done = 0;
    while (offset + done < end) {
      const auto at = offset + done;
      std::string_view piece;
      if (auto status = pieces_->read(at / Pieces::kBytes, *file_, options, debug, piece); !status.ok()) {
        return status;
      }
      piece = piece.substr(at % Pieces::kBytes, end - at);
      std::memcpy(scratch + done, piece.data(), piece.size());
      done += piece.size();
    }
    *result = rocksdb::Slice(scratch, done);
    return IOStatus::OK();
  }

 private:
  std::unique_ptr<rocksdb::FSRandomAccessFile> file_;
  std::shared_ptr<Pieces> pieces_;
};

class KeepingNewTables : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "KiwiKeepingNewTables"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* out, IODebugContext* debug) override {
    if (!is_new_table(path)) {
      return target()->NewWritableFile(path, options, out, debug);
    }
    // Should the name of one that has joined be left, to write to it would be to write to that table.
    auto status = target()->DeleteFile(path, {}, debug);
    if (status.ok() || status.IsNotFound() || status.IsPathNotFound()) {
      status = target()->NewWritableFile(path, options, out, debug);
    }
    if (status.ok()) {
      auto pieces = std::make_shared<Pieces>();
      *out = std::make_unique<CheckedWriter>(std::move(*out), pieces);
      keep(std::move(pieces));
    }
    return status;
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* out,
                               IODebugContext* debug) override {
    auto status = target()->NewRandomAccessFile(path, options, out, debug);
    if (status.ok() && is_new_table(path)) {
      if (auto pieces = kept()) {
        *out = std::make_unique<CheckedReader>(std::move(*out), std::move(pieces));
      }
    }
    return status;
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    if (!is_new_table(from)) {
      return target()->LinkFile(from, to, options, debug);
    }
    keep(nullptr, to);
    // Not every file system has links, and they say so in many ways. Then RocksDB copies the file.
    return target()->LinkFile(from, to, options, debug).ok() ? IOStatus::OK() : IOStatus::NotSupported(to);
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) override {
    if (is_new_table(path)) {
      keep(nullptr);
    }
    if (is_joining(path)) {
      return IOStatus::Busy("it may be in the MANIFEST", path);
    }
    return target()->DeleteFile(path, options, debug);
  }

 private:
  static bool is_new_table(const std::string& path) { return path.ends_with(std::string("/") + kNewTable); }
  void keep(std::shared_ptr<Pieces> pieces, std::string joining = {}) {
    const std::lock_guard lock(mutex_);
    pieces_ = std::move(pieces);
    joining_ = std::move(joining);
  }
  bool is_joining(const std::string& path) {
    const std::lock_guard lock(mutex_);
    return path == joining_;
  }
  std::shared_ptr<Pieces> kept() {
    const std::lock_guard lock(mutex_);
    return pieces_;
  }

  std::mutex mutex_;
  std::shared_ptr<Pieces> pieces_;  // null: there is no new table
  std::string joining_;             // the new name of one that has not joined yet
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> keeping_new_tables(std::shared_ptr<rocksdb::FileSystem> base) {
  return std::make_shared<KeepingNewTables>(std::move(base));
}

}  // namespace kiwi::storage
