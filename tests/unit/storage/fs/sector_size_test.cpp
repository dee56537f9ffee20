#include "storage/fs/sector_size.hpp"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "storage/fs/zeroed_ahead.hpp"
#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

/// A sysfs of its own for the device of a real file.
class SectorSize : public ::testing::Test {
 protected:
  SectorSize() {
    write_file(file_, "x");
    std::filesystem::create_directories(dir_.path("disk/queue"));
    std::filesystem::create_directories(dir_.path("disk/partition"));
  }
  void file_lies_on(const std::string& device) {
    struct stat found = {};
    ASSERT_EQ(::stat(file_.c_str(), &found), 0);
    std::filesystem::create_directory_symlink(
        dir_.path(device),
        dir_.path(std::to_string(major(found.st_dev)) + ":" + std::to_string(minor(found.st_dev))));
  }
  std::uint64_t when_reported(const std::string& text) {
    write_file(dir_.path("disk/queue/physical_block_size"), text);
    return sector_bytes(*zeroed_ahead(with_device_sectors(rocksdb::FileSystem::Default(), dir_.path(""))),
                        file_);
  }

  TempDir dir_;
  std::string file_ = dir_.path("file");
};

TEST_F(SectorSize, IsThePhysicalOneOfTheDisk) {
  file_lies_on("disk");
  EXPECT_EQ(when_reported("512\n"), 512u);
  for (const auto* larger : {"2048\n", "4096\n", "65536\n"}) {
    EXPECT_EQ(when_reported(larger), 4096u) << larger;
  }
}

TEST_F(SectorSize, OfAPartitionIsThatOfItsDisk) {
  file_lies_on("disk/partition");
  EXPECT_EQ(when_reported("512\n"), 512u);
  EXPECT_EQ(when_reported("4096\n"), 4096u);
}

TEST_F(SectorSize, IsLargeWhenTheAnswerCannotBeRead) {
  file_lies_on("disk");
  for (const auto* text : {"", "many\n", "-1\n", "99999999999999999999999\n"}) {
    EXPECT_EQ(when_reported(text), 4096u) << text;
  }
}

TEST_F(SectorSize, IsSmallOnAFileSystemThatReportsNone) {
  EXPECT_EQ(sector_bytes(*rocksdb::FileSystem::Default(), file_), 512u);
}

}  // namespace
}  // namespace kiwi::storage
