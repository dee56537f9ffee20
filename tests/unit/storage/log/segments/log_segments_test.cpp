// Several segments at once.

#include <algorithm>

#include "storage/log/segments/segment_files.hpp"
#include "tests/unit/storage/log/sim_node.hpp"

namespace kiwi::storage {
namespace {

using ::testing::HasSubstr;

class LogSegmentsTest : public ::testing::Test {
 protected:
  /// 24 entries of 1,000 bytes in files of about 4 KiB.
  void SetUp() override {
    Node node;
    ASSERT_TRUE(node.create());
    ASSERT_TRUE(node.open()) << why(node.opened->error);
    for (std::uint64_t i = 1; i <= kEntries; ++i) {
      ASSERT_TRUE(node.store().write({append({entry(i, 1, std::string(1000, 'x'))})}));
    }
    image_ = node.machine.disk.after_power_failure();
    for (const auto& [path, file] : image_.files()) {
      if (path.ends_with(".log") && !file->bytes.empty()) {
        wals_.push_back(path);
      }
    }
    ASSERT_GE(wals_.size(), 4u) << "the story needs several files";
  }
  /// What a node says that starts from the image with one file changed; empty when it opens with all entries.
  std::string verdict(const std::string& path, const std::function<void(std::string&)>& edit) {
    Node node(image_.after_kill());
    if (edit) {
      auto bytes = node.machine.disk.find(path)->bytes.str();
      edit(bytes);
      node.machine.disk.replace(path, bytes);
    }
    if (!node.open()) {
      EXPECT_EQ(node.opened->error.kind, StorageKind::corruption);
      return node.opened->error.cause;
    }
    const auto last = node.store().last().index.value;
    return last == kEntries ? "" : "opened with " + std::to_string(last);
  }

  static constexpr std::uint64_t kEntries = 24;
  sim::SimDisk image_;
  std::vector<std::string> wals_;
};

TEST_F(LogSegmentsTest, AllOfThemAreReadInOrder) { EXPECT_EQ(verdict(wals_[0], {}), ""); }

TEST_F(LogSegmentsTest, AFlippedBitInAnOlderOneIsDamageWhereverItIs) {
  for (std::size_t w = 0; w + 1 < wals_.size(); ++w) {
    const auto size = image_.find(wals_[w])->bytes.size();
    for (std::size_t byte = 0; byte < size; byte += 61) {
      SCOPED_TRACE(wals_[w] + " byte " + std::to_string(byte));
      EXPECT_THAT(verdict(wals_[w], [&](std::string& bytes) { bytes[byte] ^= 4; }), HasSubstr("damaged"));
    }
  }
}

TEST_F(LogSegmentsTest, AnOlderOneThatIsCutIsDamageEvenBetweenTwoRecords) {
  for (std::size_t w = 0; w + 1 < wals_.size(); ++w) {
    const auto size = image_.find(wals_[w])->bytes.size();
    for (std::size_t kept = 0; kept < size; kept += 128) {
      SCOPED_TRACE(wals_[w] + " kept " + std::to_string(kept));
      EXPECT_THAT(verdict(wals_[w], [&](std::string& bytes) { bytes.resize(kept); }), HasSubstr("damaged"));
    }
  }
}

TEST_F(LogSegmentsTest, AMissingOneIsDamage) {
  for (std::size_t w = 0; w + 1 < wals_.size(); ++w) {
    SCOPED_TRACE(wals_[w]);
    Node node(image_.after_kill());
    node.machine.disk.remove(wals_[w]);
    EXPECT_FALSE(node.open());
    EXPECT_EQ(node.opened->error.kind, StorageKind::corruption);
  }
}

std::size_t segments_kept(Node& node) {
  return std::ranges::count_if(node.machine.disk.after_kill().files(), [](const auto& file) {
    return file.first.find("/free-") != std::string::npos;
  });
}

/// More segments of about 5 KiB than are ever kept, all purged with so much room left.
void write_and_purge(Node& node, std::uint64_t room_bytes) {
  EXPECT_TRUE(node.create() && node.open());
  for (std::uint64_t i = 1; i <= 100; ++i) {
    EXPECT_TRUE(node.store().write({append({entry(i, 1, std::string(1000, 'x'))})}));
  }
  node.machine.fs->set_capacity(node.machine.disk.size() + room_bytes);
  EXPECT_TRUE(node.store().write({bind(2, 2), purge(100)}));
}

std::size_t segments_kept_with(std::uint64_t room_bytes) {
  Node node;
  write_and_purge(node, room_bytes);
  return segments_kept(node);
}

TEST(LogOfManySegments, TheLessRoomTheDiskHasTheFewerAreKeptToBeWrittenOver) {
  EXPECT_EQ(segments_kept_with(1u << 20), SegmentFiles::kMostSpares);
  EXPECT_THAT(segments_kept_with(100u << 10),
              ::testing::AllOf(::testing::Gt(1u), ::testing::Lt(SegmentFiles::kMostSpares)));
}

TEST(LogOfManySegments, OfWhatIsKeptAsMuchIsGivenBackAsIsAskedForAndNothingOfTheLog) {
  Node node;
  write_and_purge(node, 1u << 20);
  ASSERT_TRUE(node.store().write({append({entry(101, 1, "stays")})}));
  node.store().give_back_room(1);
  EXPECT_EQ(segments_kept(node), SegmentFiles::kMostSpares - 1);
  node.store().give_back_room(1u << 30);
  EXPECT_EQ(segments_kept(node), 0u);
  for (std::uint64_t i = 102; i <= 120; ++i) {
    ASSERT_TRUE(node.store().write({append({entry(i, 1, std::string(1000, 'x'))})}));
  }
  Node later(node.machine.disk.after_power_failure());
  ASSERT_TRUE(later.open()) << why(later.opened->error);
  EXPECT_EQ(later.found().entries, 20u);
}

TEST(LogOfManySegments, APoisonedStoreGivesNothingBack) {
  Node node;
  write_and_purge(node, 1u << 20);
  ASSERT_FALSE(node.store().write({append({entry(101, 1, std::string(2u << 20, 'x'))})}));
  ASSERT_TRUE(node.store().poisoned());
  const auto kept = segments_kept(node);
  ASSERT_GT(kept, 0u);
  node.store().give_back_room(1u << 30);
  EXPECT_EQ(segments_kept(node), kept);
}

TEST(LogOfManySegments, WhatIsKeptToBeWrittenOverIsNeverTakenForTheLog) {
  Node node;
  ASSERT_TRUE(node.create());
  ASSERT_TRUE(node.open()) << why(node.opened->error);
  for (std::uint64_t i = 1; i <= 100; ++i) {
    ASSERT_TRUE(node.store().write({append({entry(i, 1, std::string(1000, 'x'))}), vote(i, 1)}));
  }
  // Begins a segment, and makes all before it superfluous: the oldest are kept, the others are removed.
  ASSERT_TRUE(node.store().write({bind(2, 2), purge(100)}));
  auto image = node.machine.disk.after_kill();
  std::string newest;
  for (const auto& [path, file] : image.files()) {
    newest = path.ends_with(".log") ? std::max(newest, path) : newest;
  }
  auto bytes = image.find(newest)->bytes.str();
  bytes[100] ^= 1;
  image.replace(newest, bytes);
  Node later(std::move(image));
  ASSERT_FALSE(later.open()) << "with the vote of term " << to_string(later.found().vote.term);
  EXPECT_EQ(later.opened->error.kind, StorageKind::corruption);
}

TEST(LogOfManySegments, WithoutItsNewestOneAnOldOneIsNotTakenForTheLogEither) {
  Node node;
  ASSERT_TRUE(node.create());
  ASSERT_TRUE(node.open()) << why(node.opened->error);
  for (std::uint64_t i = 1; i <= 100; ++i) {
    ASSERT_TRUE(node.store().write({append({entry(i, 1, std::string(1000, 'x'))}), vote(i, 1)}));
  }
  ASSERT_TRUE(node.store().write({bind(2, 2), purge(100)}));
  auto image = node.machine.disk.after_kill();
  std::vector<std::string> segments;
  for (const auto& [path, file] : image.files()) {
    if (path.find("/segment-") != std::string::npos) {
      segments.push_back(path);
    }
  }
  ASSERT_EQ(segments.size(), 1u);
  image.remove(segments[0]);
  Node later(std::move(image));
  ASSERT_FALSE(later.open());
  EXPECT_EQ(later.opened->error.kind, StorageKind::corruption);
}

TEST_F(LogSegmentsTest, TheNewestOneMayBeTorn) {
  const auto size = image_.find(wals_.back())->bytes.size();
  const auto said = verdict(wals_.back(), [&](std::string& bytes) { bytes.resize(size - 1); });
  EXPECT_EQ(said, "opened with " + std::to_string(kEntries - 1));
}

}  // namespace
}  // namespace kiwi::storage
