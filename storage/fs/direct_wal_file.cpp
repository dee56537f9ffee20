#include "storage/fs/direct_wal_file.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "storage/fs/aligned_bytes.hpp"
#include "storage/fs/direct_file.hpp"
#include "storage/fs/zeroes.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

/// What lies at an odd address is copied in pieces of this size at most.
constexpr std::size_t kCopyBytes = 1u << 20;
static_assert(kCopyBytes % kMostAlignment == 0, "a piece is whole sectors");

class DirectWalFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  DirectWalFile(std::unique_ptr<rocksdb::FSWritableFile> direct,
                std::unique_ptr<rocksdb::FSRandomRWFile> buffered, std::unique_ptr<ZeroesAside> aside,
                std::uint64_t stretch_bytes, std::uint64_t older_bytes = 0)
      : FSWritableFileOwnerWrapper(std::move(direct)),
        buffered_(std::move(buffered)),
        aside_(std::move(aside)),
        alignment_(target()->GetRequiredBufferAlignment()),
        zeroes_(stretch_bytes),
        over_(older_bytes > 0) {
    // Only whole stretches need no zeroes: they go on at the end of one.
    zeroes_.file_ends_at(older_bytes / stretch_bytes * stretch_bytes);
  }

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return append(data, end_, options, debug);
  }
  /// The checksum is a hint that a file may ignore.
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  /// A file has either this or Append().
  IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                            IODebugContext* debug) override {
    return over_ ? append(data, offset, options, debug) : IOStatus::NotSupported("PositionedAppend");
  }
  IOStatus PositionedAppend(const Slice& data, std::uint64_t offset, const IOOptions& options,
                            const rocksdb::DataVerificationInfo&, IODebugContext* debug) override {
    return PositionedAppend(data, offset, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return synced(target()->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return synced(target()->Fsync(options, debug));
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    if (auto status = end_aside(); !status.ok()) {
      return status;
    }
    auto status = target()->Truncate(size, options, debug);
    if (status.ok()) {
      end_ = size;
      zeroes_.file_ends_at(size);
    }
    return status;
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    aside_.reset();
    buffered_.reset();
    if (failed_.ok() && !over_ && zeroes_.lie_behind(end_)) {
      // Zeroes that stay do no harm.
      target()->Truncate(end_, options, debug).PermitUncheckedError();
    }
    return target()->Close(options, debug);
  }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return end_; }

  /// So RocksDB calls Append() with what there is, instead of writing the last page again and again.
  bool use_direct_io() const override { return false; }

  // The file below knows nothing of what went through the other handle. Had it preallocated, it would cut the
  // file to what it wrote itself when it is closed.
  void SetPreallocationBlockSize(std::size_t) override {}
  void PrepareWrite(std::size_t, std::size_t, const IOOptions&, IODebugContext*) override {}
  IOStatus Allocate(std::uint64_t, std::uint64_t, const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();
  }

 private:
  /// A failed sync of the zeroes may have lost records, too: a later one says nothing of them (rule 4).
  IOStatus synced(IOStatus status) { return status.ok() && aside_ ? aside_->failure() : status; }

  IOStatus end_aside() {
    if (const auto aside = std::exchange(aside_, nullptr)) {
      aside->stop();
      if (failed_.ok()) {
        failed_ = aside->failure();
      }
    }
    return failed_;
  }

  IOStatus append(const Slice& data, std::uint64_t offset, const IOOptions& options, IODebugContext* debug) {
    if (failed_.ok()) {
      failed_ = write(data, offset, options, debug);
      end_ = failed_.ok() ? offset + data.size() : end_;
    }
    return failed_;
  }

  IOStatus write(const Slice& data, std::uint64_t offset, const IOOptions& options, IODebugContext* debug) {
    const auto end = offset + data.size();
    if (aside_) {
      zeroes_.file_ends_at(aside_->reach(end, zeroes_.to()));
    }
    if (!zeroes_.reach(end, *buffered_, options)) {
      if (auto status = end_aside(); !status.ok()) {
        return status;
      }
      // What there is of room is for the record.
      if (auto status = target()->Truncate(end_, options, debug); !status.ok()) {
        return status;
      }
    }
    if (offset % alignment_ != 0 || data.size() % alignment_ != 0) {
      return buffered_->Write(offset, data, options, debug);
    }
    if (reinterpret_cast<std::uintptr_t>(data.data()) % alignment_ == 0) {
      return target()->PositionedAppend(data, offset, options, debug);
    }
    return write_copied(data, offset, options, debug);
  }

  IOStatus write_copied(const Slice& data, std::uint64_t offset, const IOOptions& options,
                        IODebugContext* debug) {
    if (!copy_) {
      copy_ = aligned_bytes(alignment_, kCopyBytes);
    }
    for (std::size_t done = 0; done < data.size();) {
      const auto piece = std::min(data.size() - done, kCopyBytes);
      std::memcpy(copy_.get(), data.data() + done, piece);
      if (auto status = target()->PositionedAppend(Slice(copy_.get(), piece), offset + done, options, debug);
          !status.ok()) {
        return status;
      }
      done += piece;
    }
    return IOStatus::OK();
  }

  std::unique_ptr<rocksdb::FSRandomRWFile> buffered_;
  std::unique_ptr<ZeroesAside> aside_;  // null: none any more
  std::size_t alignment_;
  Zeroes zeroes_;
  AlignedBytes copy_;
  const bool over_;        // an older file
  std::uint64_t end_ = 0;  // of what was appended
  /// Of the first append that failed. Nobody knows what of it is there, so nothing is appended behind it.
  IOStatus failed_;
};

}  // namespace

std::unique_ptr<rocksdb::FSWritableFile> new_direct_wal_file(rocksdb::FileSystem& base,
                                                             const std::string& path,
                                                             const rocksdb::FileOptions& options,
                                                             std::uint64_t stretch_bytes,
                                                             const RunAside& aside, IODebugContext* debug) {
  auto direct = new_direct_file(base, path, options, debug);
  std::unique_ptr<rocksdb::FSRandomRWFile> buffered;
  if (!direct || !base.NewRandomRWFile(path, options, &buffered, debug).ok()) {
    return nullptr;
  }
  std::unique_ptr<rocksdb::FSWritableFile> zeroes;
  if (aside && direct->GetRequiredBufferAlignment() <= ZeroesAside::kMostAlignment) {
    // The file is empty: to open it anew cuts nothing.
    base.NewWritableFile(path, past_the_page_cache(options), &zeroes, debug).PermitUncheckedError();
  }
  return std::make_unique<DirectWalFile>(
      std::move(direct), std::move(buffered),
      zeroes ? std::make_unique<ZeroesAside>(std::move(zeroes), aside, stretch_bytes) : nullptr,
      stretch_bytes);
}

std::unique_ptr<rocksdb::FSWritableFile> direct_wal_file_over(rocksdb::FileSystem& base,
                                                              const std::string& path,
                                                              const std::string& old_path,
                                                              const rocksdb::FileOptions& options,
                                                              std::uint64_t stretch_bytes,
                                                              const RunAside& aside, IODebugContext* debug) {
  const auto direct_options = past_the_page_cache(options);
  std::uint64_t bytes = 0;
  std::unique_ptr<rocksdb::FSWritableFile> direct, zeroes;
  std::unique_ptr<rocksdb::FSRandomRWFile> buffered;
  if (!base.GetFileSize(old_path, {}, &bytes, debug).ok() || bytes == 0 ||
      !base.ReuseWritableFile(path, old_path, direct_options, &direct, debug).ok()) {
    return nullptr;
  }
  if (!direct->use_direct_io() || direct->GetRequiredBufferAlignment() > ZeroesAside::kMostAlignment ||
      !base.NewRandomRWFile(path, options, &buffered, debug).ok() || !zero_a_block(*direct, 0, debug)) {
    base.RenameFile(path, old_path, {}, debug).PermitUncheckedError();
    return nullptr;
  }
  if (aside) {
    // Once more under its own name: a second handle.
    base.ReuseWritableFile(path, path, direct_options, &zeroes, debug).PermitUncheckedError();
  }
  return std::make_unique<DirectWalFile>(
      std::move(direct), std::move(buffered),
      zeroes ? std::make_unique<ZeroesAside>(std::move(zeroes), aside, stretch_bytes) : nullptr,
      stretch_bytes, bytes);
}

}  // namespace kiwi::storage
