// Control groups as the kernel shows them, in a folder of our own.

#include "embedding/os/memory_limit.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace kiwi {
namespace {

constexpr std::uint64_t kMiB = 1u << 20;

class MemoryLimit : public ::testing::Test {
 protected:
  MemoryLimit() {
    std::string pattern = (std::filesystem::temp_directory_path() / "kiwi-groups-XXXXXX").string();
    dir_ = ::mkdtemp(pattern.data());
  }
  ~MemoryLimit() override { std::filesystem::remove_all(dir_); }

  void write(const std::string& name, const std::string& text) {
    const auto path = dir_ / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << "\n";
  }
  std::uint64_t limit() const { return memory_limit_bytes(dir_ / "cgroup", dir_ / "mounted"); }

  std::filesystem::path dir_;
};

TEST_F(MemoryLimit, IsThatOfTheMachineWhereNoGroupHasOne) {
  const auto machine = limit();
  EXPECT_GT(machine, 64 * kMiB);
  write("cgroup", "0::/");
  EXPECT_EQ(limit(), machine);
  write("mounted/memory.max", "max");
  EXPECT_EQ(limit(), machine);
}

TEST_F(MemoryLimit, IsTheLeastOfTheGroupAndThoseAboveIt) {
  write("cgroup", "1:name=systemd:/\n0::/system.slice/kiwi.service");
  write("mounted/system.slice/kiwi.service/memory.max", "max");
  write("mounted/system.slice/memory.max", std::to_string(50 * kMiB));
  EXPECT_EQ(limit(), 50 * kMiB);
  write("mounted/system.slice/kiwi.service/memory.max", std::to_string(40 * kMiB));
  EXPECT_EQ(limit(), 40 * kMiB);
}

TEST_F(MemoryLimit, IsFoundInVersionOneToo) {
  write("cgroup", "4:memory:/of/the/machine\n3:cpuset:/\n0::/");
  write("mounted/memory/memory.limit_in_bytes", std::to_string(30 * kMiB));
  EXPECT_EQ(limit(), 30 * kMiB) << "a container sees its own group as the root";
}

TEST_F(MemoryLimit, ACacheTakesAnEighthOfIt) {
  EXPECT_EQ(default_cache_bytes(4096 * kMiB), 512 * kMiB);
  EXPECT_EQ(default_cache_bytes(100 * kMiB), 96 * kMiB);
  EXPECT_EQ(default_cache_bytes(256 * 1024 * kMiB), 1024 * kMiB);
}

}  // namespace
}  // namespace kiwi
