// Write-ahead-log files that are written past the page cache.

#include "storage/fs/direct_wal_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <future>

#include "direct_disk.hpp"
#include "storage/fs/zeroed_ahead.hpp"
#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

namespace fs = std::filesystem;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::uint64_t kStretch = 64 << 10;

using Direct = Disk::Direct;

class DirectWalFile : public ::testing::Test {
 protected:
  ~DirectWalFile() override {
    file_.reset();
    fs::remove_all(dir_);
  }
  void begin(Direct direct) {
    disk_ = std::make_shared<Disk>(direct);
    written_.clear();
    file_.reset();
    ASSERT_TRUE(zeroed_ahead(disk_, kStretch, aside_)->NewWritableFile(path_, {}, &file_, nullptr).ok());
    ASSERT_EQ(read_file(path_), "") << "the try has left nothing";
    EXPECT_FALSE(file_->use_direct_io()) << "RocksDB goes on as if it were not";
    // As RocksDB does with its own.
    file_->SetPreallocationBlockSize(4096);
    page_.reset(static_cast<char*>(std::aligned_alloc(4096, 4 << 20)));
  }
  /// `skew`: of the address.
  IOStatus try_append(std::size_t bytes, std::size_t skew = 0) {
    for (std::size_t i = 0; i < bytes; ++i) {
      page_.get()[skew + i] = static_cast<char>('a' + (written_.size() + i) / 7 % 26);
    }
    const Slice data(page_.get() + skew, bytes);
    file_->PrepareWrite(written_.size(), bytes, {}, nullptr);
    auto status = verified_ ? file_->Append(data, {}, rocksdb::DataVerificationInfo(), nullptr)
                            : file_->Append(data, {}, nullptr);
    if (status.ok()) {
      written_.append(data.data(), data.size());
    }
    return status;
  }
  void append(std::size_t bytes, std::size_t skew = 0) {
    ASSERT_TRUE(try_append(bytes, skew).ok());
    ASSERT_TRUE(file_->Sync({}, nullptr).ok());
    EXPECT_EQ(file_->GetFileSize({}, nullptr), written_.size());
    const auto found = read_file(path_);
    ASSERT_GE(found.size(), written_.size());
    ASSERT_EQ(found.substr(0, written_.size()), written_);
    ASSERT_EQ(found.find_first_not_of('\0', written_.size()), std::string::npos) << "zeroes behind it";
  }
  void close() {
    ASSERT_TRUE(file_->Close({}, nullptr).ok());
    EXPECT_EQ(read_file(path_), written_);
  }
  bool can() const { return takes_direct_writes_in(dir_); }

  struct Free {
    void operator()(char* bytes) const { std::free(bytes); }
  };
  std::string dir_ = beside_this_program();
  std::string path_ = dir_ + "/000004.log";
  std::shared_ptr<Disk> disk_;
  std::unique_ptr<rocksdb::FSWritableFile> file_;
  std::unique_ptr<char, Free> page_;
  std::string written_;
  bool verified_ = false;
  RunAside aside_;  // empty: all zeroes are written with the records
};

TEST_F(DirectWalFile, WritesWholeSectorsDirectlyWhereTheDiskTakesIt) {
  begin(Direct::real);
  append(4096);
  append(3 * 4096);
  append(40 * 4096);
  EXPECT_EQ(disk_->direct, can() ? 3u : 0u);
  EXPECT_EQ(disk_->plain, can() ? 0u : 3u);
  EXPECT_EQ(disk_->second, 0u);
  EXPECT_EQ(fs::file_size(path_), 3 * kStretch);
  close();
}

TEST_F(DirectWalFile, CopiesWhatLiesAtAnOddAddress) {
  begin(Direct::seeming);
  append(512, 1);
  append(1024, 512);
  append(4096, 511);
  append((3 << 20) + 512, 8);
  EXPECT_EQ(disk_->direct, 3u + 4u) << "the large one in pieces of 1 MiB";
  EXPECT_EQ(disk_->second, 0u);
  close();
}

TEST_F(DirectWalFile, WritesTheRestThroughThePageCache) {
  begin(Direct::seeming);
  append(512);
  append(100);
  append(412);  // ends at a sector
  append(1024);
  EXPECT_EQ(disk_->direct, 2u);
  EXPECT_EQ(disk_->second, 2u);
  verified_ = true;
  append(512);
  append(1);
  append(512);
  EXPECT_EQ(disk_->direct, 3u) << "the same with a checksum handed over";
  EXPECT_EQ(disk_->second, 4u);
  EXPECT_EQ(disk_->plain, 0u);
  close();
}

TEST_F(DirectWalFile, HoldsEveryByteOfAnyMixture) {
  for (const auto direct : {Direct::real, Direct::seeming}) {
    begin(direct);
    std::uint64_t random = 7;
    for (int i = 0; i < 300; ++i) {
      random = random * 6364136223846793005u + 1442695040888963407u;
      const auto sectors = 1 + (random >> 40) % 9;
      const auto fill = (512 - written_.size() % 512) % 512;
      // A third of them ends at a sector after all, a third begins and ends there.
      const auto bytes = i % 3 == 0 ? (random >> 33) % 5000 : fill + sectors * 512;
      append(bytes, i % 5 == 0 ? 3 : 0);
    }
    EXPECT_GE(written_.size(), 5 * kStretch);
    EXPECT_GE(disk_->direct, can() || direct == Direct::seeming ? 1u : 0u);
    EXPECT_GE(disk_->second, can() || direct == Direct::seeming ? 1u : 0u);
    close();
  }
}

TEST_F(DirectWalFile, HoldsEveryByteWhenSomebodyElseWritesTheZeroes) {
  int jobs = 0;
  aside_ = [&](const auto& job) {
    if (++jobs % 3 != 0)  // the third comes too late each time
      job();
  };
  begin(Direct::seeming);
  for (std::size_t i = 0; written_.size() < 20 * kStretch; ++i) {
    append(i % 7 == 0 ? 100 + i : (512 - written_.size() % 512) % 512 + (1 + i % 60) * 512);
  }
  EXPECT_GE(jobs, 10);
  close();
}

TEST_F(DirectWalFile, HoldsEveryByteWhileAnotherThreadWritesTheZeroes) {
  std::vector<std::future<void>> jobs;
  aside_ = [&](auto job) { jobs.push_back(std::async(std::launch::async, std::move(job))); };
  begin(Direct::real);
  for (std::size_t i = 0; written_.size() < 40 * kStretch; ++i) {
    append(i % 7 == 0 ? 100 + i : (512 - written_.size() % 512) % 512 + (1 + i % 20) * 512);
  }
  EXPECT_GE(jobs.size(), can() ? 10u : 0u);
  close();
}

TEST_F(DirectWalFile, ASyncOfZeroesThatFailedIsTheLast) {
  std::vector<std::function<void()>> jobs;
  aside_ = [&](auto job) { jobs.push_back(std::move(job)); };
  begin(Direct::seeming);
  append(kStretch / 2);
  append(512);
  ASSERT_EQ(jobs.size(), 1u);
  disk_->sync_fails = IOStatus::IOError("lost");
  jobs[0]();
  disk_->sync_fails = IOStatus::OK();
  ASSERT_TRUE(try_append(512).ok());
  EXPECT_TRUE(file_->Sync({}, nullptr).IsIOError()) << "it may have lost what was written before it";
  EXPECT_TRUE(file_->Sync({}, nullptr).IsIOError());
}

TEST_F(DirectWalFile, EndsWhereItsLastRecordEnds) {
  for (const auto direct : {Direct::real, Direct::seeming}) {
    for (const std::size_t tail : {0, 1, 511, 512, 700, 4096, 70'000}) {
      begin(direct);
      append(8192);
      append(tail);
      close();
      EXPECT_EQ(fs::file_size(path_), 8192 + tail);
    }
  }
}

TEST_F(DirectWalFile, GoesOnBehindACut) {
  begin(Direct::real);
  append(8192);
  for (const std::size_t cut : {6000, 4096, 0}) {
    ASSERT_TRUE(file_->Truncate(cut, {}, nullptr).ok());
    written_.resize(cut);
    EXPECT_EQ(file_->GetFileSize({}, nullptr), cut);
    EXPECT_EQ(read_file(path_), written_);
    append(4096);
    EXPECT_EQ(fs::file_size(path_), kStretch) << "zeroed again";
    append(100);
  }
  close();
}

TEST_F(DirectWalFile, IsAnOrdinaryOneWhereThatCannotBeHad) {
  for (const auto direct :
       {Direct::refused_at_open, Direct::refused_at_write, Direct::ignored, Direct::without_second_handle}) {
    begin(direct);
    append(512);
    append(4096);
    append(77);
    EXPECT_EQ(disk_->plain, 3u);
    EXPECT_EQ(disk_->direct, 0u);
    EXPECT_EQ(fs::file_size(path_), direct == Direct::without_second_handle ? written_.size() : kStretch);
    close();
  }
}

TEST_F(DirectWalFile, AnOlderOneIsNotWrittenOverWhereThatCannotBeHad) {
  for (const auto direct : {Direct::refused_at_open, Direct::refused_at_write, Direct::ignored,
                            Direct::without_second_handle, Direct::seeming}) {
    begin(direct);
    append(4096);
    close();
    const auto next = dir_ + "/000005.log";
    const auto made =
        zeroed_ahead(disk_, kStretch, aside_)->ReuseWritableFile(next, path_, {}, &file_, nullptr);
    EXPECT_EQ(made.ok(), direct == Direct::seeming);
    EXPECT_EQ(fs::exists(next), direct == Direct::seeming);
    EXPECT_EQ(fs::exists(path_), direct != Direct::seeming) << "it is where it was";
    file_.reset();
    fs::remove(next);
  }
}

TEST_F(DirectWalFile, LeavesTheRoomOfAFullDiskToTheRecords) {
  begin(Direct::seeming);
  append(1024);
  disk_->zeroes_fail = IOStatus::NoSpace("full");
  append(kStretch);
  EXPECT_EQ(fs::file_size(path_), written_.size()) << "the zeroes that were written are cut";
  disk_->zeroes_fail = IOStatus::OK();
  append(512);
  append(100);
  EXPECT_EQ(fs::file_size(path_), written_.size()) << "and no more are tried";
  EXPECT_EQ(disk_->direct, 3u);
  close();
}

TEST_F(DirectWalFile, TakesNothingBehindAnAppendThatFailed) {
  for (const std::size_t bytes : {1024, 100}) {
    begin(Direct::seeming);
    append(512);
    (bytes == 1024 ? disk_->direct_fails : disk_->second_fails) = IOStatus::NoSpace("full");
    EXPECT_TRUE(try_append(bytes).IsNoSpace());
    disk_->direct_fails = disk_->second_fails = IOStatus::OK();
    const auto found = read_file(path_);
    EXPECT_EQ(found.size(), kStretch);
    EXPECT_EQ(found.find_last_not_of('\0') + 1, 512 + bytes / 2) << "half of it is there";
    for (const std::size_t later : {512, 100, 0}) {
      EXPECT_TRUE(try_append(later).IsNoSpace());
    }
    verified_ = true;
    EXPECT_TRUE(try_append(512).IsNoSpace());
    verified_ = false;
    ASSERT_TRUE(file_->Close({}, nullptr).ok());
    EXPECT_EQ(read_file(path_), found) << "nothing is written, nothing is cut";
  }
}

/// A log store on such files.
class LogOnDirectFiles : public DirectWalFile {
 protected:
  static constexpr std::uint64_t kEntries = 40;
  LogStoreOptions on(Direct direct) {
    disk_ = std::make_shared<Disk>(direct);
    env_ = rocksdb::NewCompositeEnv(zeroed_ahead(disk_));
    auto options = at(dir_ + "/log");
    options.env = env_.get();
    return options;
  }
  /// The last is larger than RocksDB's buffer.
  static Entry entry_at(std::uint64_t i) {
    return entry(i, 1, std::string(i == 2 * kEntries ? 3u << 20 : 331 * i, static_cast<char>('a' + i % 26)));
  }
  std::unique_ptr<rocksdb::Env> env_;
};

TEST_F(LogOnDirectFiles, WritesNearlyEverythingDirectlyAndIsReadAgain) {
  for (const auto direct : {Direct::real, Direct::seeming, Direct::refused_at_open}) {
    fs::remove_all(dir_ + "/log");
    const auto options = on(direct);
    ASSERT_TRUE(LogStore::create(options, some_identity()));
    for (std::uint64_t from = 1; from <= 2 * kEntries; from += kEntries) {
      Opened log(options);
      ASSERT_TRUE(log) << why(log.error);
      disk_->direct = disk_->second = disk_->plain = 0;
      for (auto i = from; i < from + kEntries; ++i) {
        ASSERT_TRUE(log->write({storage::append({entry_at(i)})}));
      }
      if (direct == Direct::seeming) {
        EXPECT_GE(disk_->direct, kEntries - 1);
        EXPECT_LE(disk_->second, 10u) << "of the large one";
      }
      EXPECT_EQ(disk_->plain > 0, disk_->direct == 0) << "one way or the other";
      if (direct == Direct::refused_at_open) {
        EXPECT_EQ(disk_->direct, 0u);
      }
    }
    Opened again(options);
    ASSERT_TRUE(again) << why(again.error);
    EXPECT_EQ(again.found.torn_bytes, 0u);
    ASSERT_EQ(again->last().index, Index(2 * kEntries));
    const auto found = again->read(Index(1), Index(2 * kEntries), ~std::uint64_t{0});
    ASSERT_TRUE(found);
    for (const auto& each : *found) {
      EXPECT_TRUE(each == entry_at(each.id.index.value)) << each.id.index.value;
    }
  }
}

}  // namespace
}  // namespace kiwi::storage
