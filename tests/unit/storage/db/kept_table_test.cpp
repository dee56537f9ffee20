// A new table until it has joined its database: one that the disk spoils does not, and it spoils no other.

#include "storage/db/kept_table.hpp"

#include <gtest/gtest.h>

#include "storage/testing/sim_fs.hpp"
#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::FileSystem;
using rocksdb::IOStatus;

IOStatus write(FileSystem& fs, const std::string& path, const std::string& bytes) {
  std::unique_ptr<rocksdb::FSWritableFile> file;
  if (auto status = fs.NewWritableFile(path, {}, &file, nullptr); !status.ok()) {
    return status;
  }
  for (std::size_t at = 0; at < bytes.size(); at += 7) {
    if (auto status = file->Append(bytes.substr(at, 7), {}, nullptr); !status.ok()) {
      return status;
    }
  }
  return file->Close({}, nullptr);
}

std::string read(FileSystem& fs, const std::string& path, std::uint64_t at = 0, std::size_t bytes = 1000) {
  std::unique_ptr<rocksdb::FSRandomAccessFile> file;
  std::string scratch(bytes, '\0');
  rocksdb::Slice result;
  if (!fs.NewRandomAccessFile(path, {}, &file, nullptr).ok() ||
      !file->Read(at, bytes, {}, &result, scratch.data(), nullptr).ok()) {
    return "error";
  }
  return result.ToString();
}

class KeptTableOnDisk : public testing::Test {
 protected:
  KeptTableOnDisk() { disk_.make_dir("/n"); }
  void write_text() { ASSERT_TRUE(write(*fs_, "/n/new.sst", text_).ok()); }

  /// Longer than what has one checksum.
  const std::string text_ = [] {
    std::string text;
    while (text.size() < 150'000) text += std::to_string(text.size()) + ' ';
    return text;
  }();
  sim::SimDisk disk_;
  const std::shared_ptr<sim::SimFs> below_ = std::make_shared<sim::SimFs>(disk_);
  const std::shared_ptr<FileSystem> fs_ = keeping_new_tables(below_);
};

TEST_F(KeptTableOnDisk, IsReadInAnyPieces) {
  write_text();
  const auto size = text_.size();
  for (const std::size_t at :
       {std::size_t{0}, std::size_t{5}, std::size_t{65'535}, std::size_t{65'536}, size - 3, size})
    for (const std::size_t bytes : {1, 11, 65'536, 140'000})
      EXPECT_EQ(read(*fs_, "/n/new.sst", at, bytes), text_.substr(at, bytes)) << at << " + " << bytes;
}

TEST_F(KeptTableOnDisk, GivesAgainWhatItGaveOnce) {
  write_text();
  EXPECT_EQ(read(*fs_, "/n/new.sst", 10, 5), text_.substr(10, 5));
  below_->inject({sim::DiskOp::read, 1, true, false, ".sst"});
  EXPECT_EQ(read(*fs_, "/n/new.sst"), text_.substr(0, 1000));
  EXPECT_EQ(read(*fs_, "/n/new.sst", 70'000, 10), "error");
}

TEST_F(KeptTableOnDisk, GivesNothingElseThanWhatWasWritten) {
  write_text();
  auto spoilt = text_;
  spoilt[70'000] ^= 1;
  ASSERT_TRUE(write(*below_, "/n/new.sst", spoilt).ok());
  EXPECT_EQ(read(*fs_, "/n/new.sst"), text_.substr(0, 1000));
  EXPECT_EQ(read(*fs_, "/n/new.sst", 66'000, 10), "error");
}

TEST_F(KeptTableOnDisk, JoinsAndIsReadUnderItsNewName) {
  write_text();
  EXPECT_EQ(read(*fs_, "/n/new.sst"), text_.substr(0, 1000));
  ASSERT_TRUE(fs_->LinkFile("/n/new.sst", "/n/000007.sst", {}, nullptr).ok());
  EXPECT_EQ(read(*fs_, "/n/000007.sst"), text_.substr(0, 1000));
  below_->inject({sim::DiskOp::read, 1, true, false, ".sst"});
  EXPECT_EQ(read(*fs_, "/n/000007.sst"), "error");
}

/// Has its place in the database, and its first name still.
class KeptTableThatJoins : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(dir_.path());
    ASSERT_TRUE(write(*fs_, name_, text_).ok());
    ASSERT_TRUE(fs_->LinkFile(name_, table_, {}, nullptr).ok());
  }

  const TempDir dir_;
  const std::shared_ptr<FileSystem> fs_ = keeping_new_tables(FileSystem::Default());
  const std::string name_ = dir_.path() + "/new.sst", table_ = dir_.path() + "/000007.sst";
  const std::string text_ = "a table of some length, written in pieces";
};

TEST_F(KeptTableThatJoins, StaysUntilItHasJoined) {
  EXPECT_FALSE(fs_->DeleteFile(table_, {}, nullptr).ok()) << "RocksDB gives up after a failed sync";
  EXPECT_EQ(read(*fs_, table_), text_);
  ASSERT_TRUE(fs_->DeleteFile(name_, {}, nullptr).ok());
  EXPECT_TRUE(fs_->DeleteFile(table_, {}, nullptr).ok());
}

TEST_F(KeptTableThatJoins, IsNotOverwrittenByTheNextOne) {
  // RocksDB goes on when the first name cannot be removed.
  ASSERT_TRUE(write(*fs_, name_, "the next").ok());
  EXPECT_EQ(read(*fs_, table_), text_);
}

}  // namespace
}  // namespace kiwi::storage
