// Purged entries give their room on the disk back while the log goes on.

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

#include "log_testing.hpp"
#include "storage/log/segments/segment_files.hpp"

namespace kiwi::storage {
namespace {

constexpr std::uint64_t kPayloadBytes = 300;
constexpr std::uint64_t kGroup = 250;
constexpr std::uint64_t kKeptEntries = (32u << 20) / kPayloadBytes;
constexpr std::uint64_t kMiB = 1u << 20;

LogWrite group_from(std::uint64_t first) {
  LogWrite step;
  for (auto i = first; i < first + kGroup; ++i) {
    std::string payload(kPayloadBytes, static_cast<char>('a' + i % 26));
    step.entries.push_back(entry(i, 1, std::move(payload)));
  }
  return step;
}

TEST(LogSpaceTest, AMillionEntriesStaySmallOnTheDiskWhenAllButTheNewestArePurged) {
  TempDir dir;
  const auto options = at(dir.path());
  ASSERT_TRUE(LogStore::create(options, some_identity()));
  // Without the purges it is 372.
  const std::uint64_t limit = 100 * kMiB;
  std::uint64_t largest = 0, slowest_purge_us = 0, slowest_us = 0, index = 0, purged = 0;
  const auto look = [&](const LogStore& store) {
    largest = std::max(largest, store.disk_bytes());
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (store.disk_bytes() >= limit) {
      if (std::chrono::steady_clock::now() > deadline)
        return false;
      std::this_thread::yield();
    }
    return true;
  };
  for (std::uint64_t until : {600'000u, 1'000'000u}) {
    Opened opened(options);
    ASSERT_TRUE(opened) << why(opened.error);
    EXPECT_EQ(opened.found.last.index, Index(index));
    EXPECT_EQ(opened.found.purged.index, Index(purged));
    while (index < until) {
      std::vector<LogWrite> steps = {group_from(index + 1)};
      index += kGroup;
      // As the core does it: once in a while, a MiB or so at once.
      const bool purges = index % 5000 == 0 && index > kKeptEntries;
      if (purges) {
        purged = index - kKeptEntries;
        steps.push_back(purge(purged));
      }
      const auto before = std::chrono::steady_clock::now();
      const auto written = opened->write(steps);
      const auto took =
          std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - before)
              .count();
      ASSERT_TRUE(written) << why(written);
      auto& slowest = purges ? slowest_purge_us : slowest_us;
      slowest = std::max(slowest, static_cast<std::uint64_t>(took));
      ASSERT_TRUE(look(*opened.store)) << opened->disk_bytes() << " bytes after " << index << " entries";
    }
    const auto read = opened->read(Index(purged + 1), Index(purged + 10), kMiB);
    ASSERT_TRUE(read) << why(read);
    EXPECT_EQ(read->front().id.index, Index(purged + 1));
  }
  RecordProperty("largest_mib", std::to_string(largest / kMiB));
  RecordProperty("slowest_write_us", std::to_string(slowest_us));
  RecordProperty("slowest_write_with_purge_us", std::to_string(slowest_purge_us));
  std::printf("largest %llu MiB, slowest write %llu us, with a purge %llu us\n",
              static_cast<unsigned long long>(largest / kMiB), static_cast<unsigned long long>(slowest_us),
              static_cast<unsigned long long>(slowest_purge_us));
  EXPECT_LT(largest, limit);
}

TEST(LogSpaceTest, AResetGivesTheWholeOldLogBack) {
  TempDir dir;
  const auto options = at(dir.path());
  ASSERT_TRUE(LogStore::create(options, some_identity()));
  std::uint64_t index = 0;
  {
    Opened opened(options);
    ASSERT_TRUE(opened) << why(opened.error);
    while (index < 1'200'000) {
      ASSERT_TRUE(opened->write({group_from(index + 1)}));
      index += kGroup;
    }
    EXPECT_GT(opened->disk_bytes(), 380 * kMiB);
    ASSERT_TRUE(opened->write({reset(7, 2'000'000)}));
    // The newest segment of 16 MiB, and those that are kept to be written over.
    constexpr auto kMostLeft = (SegmentFiles::kMostSpares + 2) * 17 * kMiB;
    EXPECT_LT(opened->disk_bytes(), kMostLeft);
    index = 2'000'000;
    for (int i = 0; i < 800; ++i) {
      ASSERT_TRUE(opened->write({group_from(index + 1), purge(index)}));
      index += kGroup;
    }
    EXPECT_LT(opened->disk_bytes(), kMostLeft);
  }
  Opened opened(options);
  ASSERT_TRUE(opened) << why(opened.error);
  EXPECT_EQ(opened.found.last.index, Index(index));
}

}  // namespace
}  // namespace kiwi::storage
