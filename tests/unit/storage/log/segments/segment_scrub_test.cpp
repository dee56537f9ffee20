// The background scrub of a log of segments: D13 for the log.

#include <fstream>

#include "storage/log/segments/segment_files.hpp"
#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

using ::testing::HasSubstr;

class SegmentScrubTest : public ::testing::Test {
 protected:
  void SetUp() override {
    options_ = at(dir_.path());
    options_.segment_bytes = 16u << 10;
    ASSERT_TRUE(LogStore::create(options_, some_identity()));
    log_ = std::make_unique<Opened>(options_);
    ASSERT_TRUE(*log_) << why(log_->error);
    for (std::uint64_t i = 1; i <= kEntries; ++i) {
      ASSERT_TRUE((*log_)->write({append({entry(i, 1, std::string(i * 37 % 2000 + 1, 'x'))})}));
    }
  }
  /// One round; its steps, or the error.
  Result<int> round(std::uint64_t step_bytes = 4096) {
    for (int steps = 1; steps < 10'000; ++steps) {
      auto done = (*log_)->scrub(step_bytes);
      if (!done) {
        return tl::unexpected(done.error());
      }
      if (*done) {
        return steps;
      }
    }
    ADD_FAILURE() << "a round has no end";
    return 0;
  }
  const ScrubFigures& figures() const { return (*log_)->scrub_figures(); }
  std::vector<std::string> segments() const {
    std::vector<std::string> all;
    for (const auto& file : std::filesystem::directory_iterator(options_.dir)) {
      if (number_of_segment(file.path().filename().string())) {
        all.push_back(file.path());
      }
    }
    std::sort(all.begin(), all.end());
    return all;
  }
  /// Without the zeroes ahead of the records.
  static std::uint64_t written(const std::string& path) {
    const auto end = read_file(path).find_last_not_of('\0') + 1;
    return (end + 511) / 512 * 512;
  }

  static constexpr std::uint64_t kEntries = 60;
  TempDir dir_;
  LogStoreOptions options_;
  std::unique_ptr<Opened> log_;
};

TEST_F(SegmentScrubTest, ReadsEveryRecordOfEverySegmentInSmallSteps) {
  const auto all = segments();
  ASSERT_GE(all.size(), 4u);
  std::uint64_t bytes = 0;
  for (const auto& path : all) bytes += written(path);
  const auto steps = round();
  ASSERT_TRUE(steps) << steps.error().cause;
  EXPECT_GE(*steps, static_cast<int>(bytes / 4096));
  EXPECT_EQ(figures().bytes, bytes);
  EXPECT_EQ(figures().tables, all.size());
  EXPECT_EQ(figures().rounds, 1u);
  EXPECT_TRUE(round(512)) << "and again";
  EXPECT_EQ(figures().rounds, 2u);
  EXPECT_EQ(figures().bytes, 2 * bytes);
  EXPECT_TRUE(round(1000)) << "a slice need not be whole sectors";
}

TEST_F(SegmentScrubTest, ASegmentThatEndsWithinARecordIsDamage) {
  ASSERT_TRUE((*log_)->write({append({entry(kEntries + 1, 1, std::string(40'000, 'z'))})}));
  const auto newest = segments().back();
  std::filesystem::resize_file(newest, written(newest) - 20'000);
  const auto found = round(512);
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().kind, StorageKind::corruption);
}

TEST_F(SegmentScrubTest, FindsOneFlippedBitWhereverItIsAndNamesTheFile) {
  const auto all = segments();
  for (const auto& path : all) {
    const auto size = written(path);
    for (std::uint64_t offset = 0; offset < size; offset += size / 5) {
      SCOPED_TRACE(path + " at " + std::to_string(offset));
      log_.reset();
      log_ = std::make_unique<Opened>(options_);
      ASSERT_TRUE(*log_) << why(log_->error);
      if (!std::filesystem::exists(path)) {
        break;
      }
      flip_bit(path, offset);
      const auto found = round();
      flip_bit(path, offset);
      // The newest record of an older opening is in the next segment, too, and not looked at where it was.
      if (found && path == all.back()) {
        continue;
      }
      ASSERT_FALSE(found);
      EXPECT_EQ(found.error().kind, StorageKind::corruption);
      EXPECT_THAT(found.error().cause, HasSubstr(std::filesystem::path(path).filename().string()));
      EXPECT_EQ(figures().errors, 1u);
      EXPECT_TRUE((*log_)->poisoned()) << "nothing is acknowledged from it any more";
      EXPECT_FALSE((*log_)->write({append(kEntries + 1, kEntries + 1)}));
    }
  }
}

TEST_F(SegmentScrubTest, WritesAndPurgesBetweenTheStepsDoNotDisturbIt) {
  std::uint64_t last = kEntries;
  for (int i = 0; i < 300; ++i) {
    ++last;
    ASSERT_TRUE((*log_)->write({append({entry(last, 1, std::string(1500, 'y'))}), purge(last - 20)}));
    const auto step = (*log_)->scrub(i % 2 == 0 ? 512 : 8192);
    ASSERT_TRUE(step) << step.error().cause;
  }
  EXPECT_GT(figures().rounds, 2u);
  EXPECT_EQ(figures().errors, 0u);
}

}  // namespace
}  // namespace kiwi::storage
