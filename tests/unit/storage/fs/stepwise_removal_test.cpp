// Files that are removed: large ones in steps, and never what somebody may still see by another name.

#include "storage/fs/stepwise_removal.hpp"

#include <deque>

#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kStep = 1000;

class Removal : public ::testing::Test {
 protected:
  void SetUp() override { fs::create_directories(dir_.path()); }
  std::string file(const std::string& name, std::size_t bytes) {
    const auto path = dir_.path() + "/" + name;
    std::ofstream(path) << std::string(bytes, 'x');
    return path;
  }
  rocksdb::IOStatus remove(const std::string& path) { return files_->DeleteFile(path, {}, nullptr); }
  /// What the pause is waited out for. False: nothing is left to do.
  bool go_on() {
    if (later_.empty())
      return false;
    const auto job = std::move(later_.front());
    later_.pop_front();
    job();
    return true;
  }
  static std::size_t left_of(std::ifstream& reader) {
    reader.clear();
    reader.seekg(0, std::ios::end);
    return static_cast<std::size_t>(reader.tellg());
  }

  TempDir dir_;
  std::deque<std::function<void()>> later_;
  std::shared_ptr<rocksdb::FileSystem> files_ = removing_in_steps(
      rocksdb::FileSystem::Default(), [this](auto job) { later_.push_back(std::move(job)); }, kStep);
};

TEST_F(Removal, ALargeFileIsGoneAtOnceAndItsBlocksStepByStep) {
  const auto path = file("000007.sst", 2500);
  std::ifstream reader(path);
  ASSERT_TRUE(remove(path).ok());
  EXPECT_FALSE(fs::exists(path));
  EXPECT_EQ(left_of(reader), 2500u);
  ASSERT_TRUE(go_on());
  EXPECT_EQ(left_of(reader), 1500u);
  ASSERT_TRUE(go_on());
  EXPECT_EQ(left_of(reader), 500u);
  EXPECT_TRUE(go_on());
  EXPECT_FALSE(go_on());
}

TEST_F(Removal, ANewFileOfTheSameNameIsNotTouched) {
  const auto path = file("000007.log", 2500);
  ASSERT_TRUE(remove(path).ok());
  file("000007.log", 3000);
  while (go_on()) {
  }
  EXPECT_EQ(fs::file_size(path), 3000u);
}

TEST_F(Removal, OneFileLeavesAfterTheOther) {
  const auto first = file("1.sst", 1500), second = file("2.sst", 1500);
  std::ifstream first_reader(first), second_reader(second);
  ASSERT_TRUE(remove(first).ok());
  ASSERT_TRUE(remove(second).ok());
  EXPECT_EQ(later_.size(), 1u) << "two at once would be the heap that this is to avoid";
  ASSERT_TRUE(go_on());
  EXPECT_EQ(left_of(first_reader), 500u);
  EXPECT_EQ(left_of(second_reader), 1500u);
  ASSERT_TRUE(go_on());
  ASSERT_TRUE(go_on());
  EXPECT_EQ(left_of(second_reader), 500u);
}

TEST_F(Removal, ASmallFileGoesAtOnce) {
  const auto path = file("000007.sst", kStep);
  ASSERT_TRUE(remove(path).ok());
  EXPECT_FALSE(fs::exists(path));
  EXPECT_FALSE(go_on());
}

TEST_F(Removal, WhatHasAnotherNameStaysWholeThere) {
  const auto path = file("000007.sst", 3500);
  const auto another = dir_.path() + "/another.sst";
  fs::create_hard_link(path, another);
  ASSERT_TRUE(remove(path).ok());
  EXPECT_FALSE(fs::exists(path));
  EXPECT_FALSE(go_on());
  EXPECT_EQ(fs::file_size(another), 3500u);
}

TEST_F(Removal, ALinkGoesAndWhatItPointsToStays) {
  const auto target = file("target", 3500);
  const auto link = dir_.path() + "/link";
  fs::create_symlink(target, link);
  ASSERT_TRUE(remove(link).ok());
  EXPECT_FALSE(go_on());
  EXPECT_EQ(fs::file_size(target), 3500u);
}

TEST_F(Removal, TooManyThatWaitGoAtOnce) {
  for (std::size_t i = 0; i < kRemovalsWaiting + 5; ++i)
    ASSERT_TRUE(remove(file(std::to_string(i), 1500)).ok());
  std::size_t steps = 0;
  while (go_on()) ++steps;
  EXPECT_EQ(steps, 2 * kRemovalsWaiting);
}

TEST_F(Removal, WhatWouldKeepTooMuchRoomGoesAtOnce) {
  files_ = removing_in_steps(rocksdb::FileSystem::Default(),
                             [this](auto job) { later_.push_back(std::move(job)); });
  for (const auto* name : {"1", "2", "3"})
    fs::resize_file(file(name, 1), kRemovalBytesWaiting / 2);  // sparse
  std::ifstream third(dir_.path() + "/3");
  for (const auto* name : {"1", "2", "3"}) ASSERT_TRUE(remove(dir_.path() + "/" + name).ok());
  ASSERT_EQ(later_.size(), 1u);
  std::uint64_t steps = 0;
  while (go_on()) ++steps;
  EXPECT_EQ(steps, kRemovalBytesWaiting / kRemovalStepBytes) << "two files";
  EXPECT_EQ(left_of(third), kRemovalBytesWaiting / 2) << "whole for whoever still reads it";
}

TEST_F(Removal, WhatIsNotThereIsAnError) { EXPECT_FALSE(remove(dir_.path() + "/nothing").ok()); }

}  // namespace
}  // namespace kiwi::storage
