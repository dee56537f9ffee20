#pragma once

// A disk that takes direct writes, or does not, in one of the ways that file systems have.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace kiwi::storage {

/// The real file system, watched. It can refuse what some do, and can seem to write directly where it cannot.
class Disk : public rocksdb::FileSystemWrapper {
 public:
  enum class Direct { real, seeming, refused_at_open, refused_at_write, ignored, without_second_handle };

  explicit Disk(Direct way)
      : FileSystemWrapper(rocksdb::FileSystem::Default()),
        alignment(way == Direct::real ? 0 : 512),
        direct_(way) {}
  const char* Name() const override { return "Disk"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* out,
                                    rocksdb::IODebugContext* debug) override {
    return open(path, options, out, [&](const auto& used, auto* file) {
      return target()->NewWritableFile(path, used, file, debug);
    });
  }
  rocksdb::IOStatus ReuseWritableFile(const std::string& path, const std::string& old_path,
                                      const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* out,
                                      rocksdb::IODebugContext* debug) override {
    return open(path, options, out, [&](const auto& used, auto* file) {
      return target()->ReuseWritableFile(path, old_path, used, file, debug);
    });
  }
  rocksdb::IOStatus NewRandomRWFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSRandomRWFile>* out,
                                    rocksdb::IODebugContext* debug) override {
    if (direct_ == Direct::without_second_handle) {
      return rocksdb::IOStatus::NotSupported("second handle");
    }
    std::unique_ptr<rocksdb::FSRandomRWFile> file;
    auto status = target()->NewRandomRWFile(path, options, &file, debug);
    if (status.ok()) {
      *out = std::make_unique<SecondHandle>(std::move(file), *this);
    }
    return status;
  }

  std::size_t alignment;           // 0: the file's own
  std::uint64_t direct = 0;        // writes of which each was aligned, without the one that tries a new file
  std::uint64_t plain = 0;         // appends of a *.log that is written the ordinary way
  std::uint64_t second = 0;        // writes of anything but zeroes through the second handle
  rocksdb::IOStatus direct_fails;  // after half of the bytes
  rocksdb::IOStatus second_fails;
  rocksdb::IOStatus sync_fails;
  rocksdb::IOStatus zeroes_fail;

 private:
  template <class Open>
  rocksdb::IOStatus open(const std::string& path, const rocksdb::FileOptions& options,
                         std::unique_ptr<rocksdb::FSWritableFile>* out, Open open_file) {
    auto used = options;
    used.use_mmap_writes = false;
    if (options.use_direct_writes && direct_ == Direct::refused_at_open) {
      return rocksdb::IOStatus::IOError("Invalid argument");
    }
    used.use_direct_writes = options.use_direct_writes && direct_ == Direct::real;
    std::unique_ptr<rocksdb::FSWritableFile> file;
    auto status = open_file(used, &file);
    if (status.ok()) {
      *out = std::make_unique<File>(std::move(file), *this,
                                    options.use_direct_writes && direct_ != Direct::ignored,
                                    path.ends_with(".log"));
    }
    return status;
  }

  struct File : rocksdb::FSWritableFileOwnerWrapper {
    File(std::unique_ptr<rocksdb::FSWritableFile> file, Disk& owner, bool is_direct, bool is_log)
        : FSWritableFileOwnerWrapper(std::move(file)), disk(owner), direct(is_direct), log(is_log) {}
    bool use_direct_io() const override {
      return direct && (disk.direct_ != Direct::real || target()->use_direct_io());
    }
    std::size_t GetRequiredBufferAlignment() const override {
      return disk.alignment == 0 ? target()->GetRequiredBufferAlignment() : disk.alignment;
    }
    rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                             rocksdb::IODebugContext* debug) override {
      EXPECT_FALSE(direct);
      if (log)  // RocksDB's threads write the others
        ++disk.plain;
      return target()->Append(data, options, debug);
    }
    rocksdb::IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t offset,
                                       const rocksdb::IOOptions& options,
                                       rocksdb::IODebugContext* debug) override {
      EXPECT_TRUE(direct);
      if (disk.direct_ == Direct::refused_at_write) {
        return rocksdb::IOStatus::IOError("Invalid argument");
      }
      if (!disk.direct_fails.ok()) {
        target()
            ->PositionedAppend(rocksdb::Slice(data.data(), data.size() / 2), offset, options, debug)
            .PermitUncheckedError();
        return disk.direct_fails;
      }
      EXPECT_EQ(offset % GetRequiredBufferAlignment(), 0u);
      EXPECT_EQ(data.size() % GetRequiredBufferAlignment(), 0u);
      EXPECT_EQ(reinterpret_cast<std::uintptr_t>(data.data()) % GetRequiredBufferAlignment(), 0u);
      disk.direct += tried ? 1 : 0;
      tried = true;
      return target()->PositionedAppend(data, offset, options, debug);
    }
    rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
      return disk.sync_fails.ok() ? target()->Sync(options, debug) : disk.sync_fails;
    }
    Disk& disk;
    bool direct;
    bool log;
    bool tried = false;
  };
  struct SecondHandle : rocksdb::FSRandomRWFileOwnerWrapper {
    SecondHandle(std::unique_ptr<rocksdb::FSRandomRWFile> file, Disk& owner)
        : FSRandomRWFileOwnerWrapper(std::move(file)), disk(owner) {}
    rocksdb::IOStatus Write(std::uint64_t at, const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                            rocksdb::IODebugContext* debug) override {
      const bool zeroes = data.ToStringView().find_first_not_of('\0') == std::string_view::npos;
      disk.second += zeroes ? 0 : 1;
      if (const auto& fails = zeroes ? disk.zeroes_fail : disk.second_fails; !fails.ok()) {
        target()
            ->Write(at, rocksdb::Slice(data.data(), data.size() / 2), options, debug)
            .PermitUncheckedError();
        return fails;
      }
      return target()->Write(at, data, options, debug);
    }
    Disk& disk;
  };
  Direct direct_;
};

/// Beside this program: on a disk, where a directory for temporary files may lie in memory.
inline std::string beside_this_program() {
  auto pattern = std::filesystem::read_symlink("/proc/self/exe").string() + "-XXXXXX";
  return ::mkdtemp(pattern.data());
}

/// Whether the disk under the directory takes a direct write of one page.
inline bool takes_direct_writes_in(const std::string& dir) {
  const std::unique_ptr<char, decltype(&std::free)> page(static_cast<char*>(std::aligned_alloc(4096, 4096)),
                                                         &std::free);
  std::memset(page.get(), 0, 4096);
  const int fd = ::open((dir + "/try").c_str(), O_CREAT | O_WRONLY | O_DIRECT | O_CLOEXEC, 0600);
  const bool taken = fd >= 0 && ::pwrite(fd, page.get(), 4096, 0) == 4096;
  ::close(fd);
  return taken;
}

}  // namespace kiwi::storage
