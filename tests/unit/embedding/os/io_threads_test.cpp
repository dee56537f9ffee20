#include "embedding/os/io_threads.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <latch>
#include <thread>
#include <vector>

namespace kiwi::test {
namespace {

TEST(IoThreads, TheDefaultIsOneOnTwoCoresAndAtMostFour) {
  for (const auto& [cores, threads] : {std::pair(0u, 1u), {1, 1}, {2, 1}, {3, 1}, {4, 2}, {8, 4}, {64, 4}})
    EXPECT_EQ(default_io_threads(cores), threads) << cores;
  EXPECT_FALSE(start_io_threads(1).value());
}

TEST(IoThreads, ACpuQuotaLimitsTheCores) {
  const auto file = testing::TempDir() + "kiwi-cpu.max-" + std::to_string(::getpid());
  const auto all = usable_cores(file);
  for (const auto& [text, cores] :
       {std::pair("max 100000", all), {"50000 100000", 1}, {"9999900000 100000", all}}) {
    std::ofstream(file) << text << '\n';
    EXPECT_EQ(usable_cores(file), cores) << text;
  }
  std::remove(file.c_str());
}

TEST(IoThreads, EachJobHasRunOnceWhenTheCallReturns) {
  const auto threads = start_io_threads(4).value();
  for (std::size_t round = 0; round < 2000; ++round) {
    std::vector<int> runs(round % 70);
    threads(runs.size(), [&](std::size_t i) { ++runs[i]; });
    ASSERT_EQ(runs, std::vector<int>(runs.size(), 1)) << round;
  }
}

TEST(IoThreads, ManyJobsRunOnAllThreadsAtOnce) {
  std::latch together(3);
  std::vector<std::thread::id> ran_on(12);
  start_io_threads(3).value()(ran_on.size(), [&](std::size_t i) {
    ran_on[i] = std::this_thread::get_id();
    if (i < 3)
      together.arrive_and_wait();
  });
  EXPECT_TRUE(ran_on[0] != ran_on[1] && ran_on[1] != ran_on[2] && ran_on[0] != ran_on[2]);
}

TEST(IoThreads, FewJobsStayOnTheCallersThread) {
  std::vector<std::thread::id> ran_on(7);
  start_io_threads(4).value()(ran_on.size(), [&](std::size_t i) { ran_on[i] = std::this_thread::get_id(); });
  EXPECT_EQ(ran_on, std::vector(ran_on.size(), std::this_thread::get_id()));
}

}  // namespace
}  // namespace kiwi::test
