#include "raft/log_sizes.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "tests/unit/raft/lone.hpp"

namespace kiwi::raft {
namespace {

constexpr std::uint64_t kEntries = 1000;
constexpr CompactionLimits kLimits{.keep_bytes = kEntries * kEntryOverheadBytes};

/// All of the same size.
Entry empty_entry(std::uint64_t index) {
  Entry e;
  e.id = at(1, index);
  return e;
}

/// After which entries `node` brings its data to the disk, when it does so as soon as that is due.
std::vector<std::uint64_t> flushes_of(std::uint64_t node, std::uint64_t entries,
                                      const CompactionLimits& limits = kLimits) {
  LogSizes log(limits, Index(0), Index(0), {}, 0);
  std::vector<std::uint64_t> flushes;
  Index durable;
  for (std::uint64_t i = 1; i <= entries; ++i) {
    log.appended(empty_entry(i));
    if (log.flush_due(NodeId(node), durable, Index(i), 0)) {
      flushes.push_back(i);
      durable = Index(i);
    }
    log.purged(std::min(durable, log.purge_to(0)));
  }
  return flushes;
}

TEST(LogSizes, DataGoesToTheDiskOnceInAsMuchLogAsStays) {
  for (std::uint64_t node = 1; node <= 9; ++node) {
    const auto flushes = flushes_of(node, 20 * kEntries);
    ASSERT_EQ(flushes.size(), 20u) << node;
    for (std::size_t i = 1; i < flushes.size(); ++i) EXPECT_EQ(flushes[i] - flushes[i - 1], kEntries);
  }
}

TEST(LogSizes, NoTwoNodesBringTheirDataToTheDiskInTheSameMoment) {
  for (std::uint64_t first = 1; first <= 5; ++first) {
    std::vector<std::uint64_t> places;
    for (auto node = first; node < first + 3; ++node) places.push_back(flushes_of(node, kEntries).front());
    std::sort(places.begin(), places.end());
    EXPECT_GE(places[1] - places[0], kEntries / 5) << first;
    EXPECT_GE(places[2] - places[1], kEntries / 5) << first;
    EXPECT_GE(places[0] + kEntries - places[2], kEntries / 5) << first;
  }
}

TEST(LogSizes, DataGoesToTheDiskSeldomerWhereTheFlushDistanceIsLonger) {
  CompactionLimits limits = kLimits;
  limits.flush_distance = 4;
  for (std::uint64_t node = 1; node <= 9; ++node) {
    const auto flushes = flushes_of(node, 20 * kEntries, limits);
    ASSERT_EQ(flushes.size(), 5u) << node;
    for (std::size_t i = 1; i < flushes.size(); ++i) EXPECT_EQ(flushes[i] - flushes[i - 1], 4 * kEntries);
  }
}

TEST(LogSizes, WhatIsNotDurableForTooLongIsAReasonForAFlushAnywhere) {
  CompactionLimits limits = kLimits;
  limits.flush_distance = 4;
  limits.keep_entries = kEntries / 4;
  LogSizes log(limits, Index(0), Index(0), {}, 0);
  // The first point of node 3 for a flush by bytes lies behind all this.
  for (std::uint64_t i = 1; i <= kEntries * 5 / 4; ++i) log.appended(empty_entry(i));
  EXPECT_FALSE(log.flush_due(NodeId(3), Index(0), log.purge_to(0), 0));
  log.appended(empty_entry(kEntries * 5 / 4 + 1));
  EXPECT_TRUE(log.flush_due(NodeId(3), Index(0), log.purge_to(0), 0)) << "by the number of entries";

  limits = kLimits;
  limits.keep_age_ms = 1'000;
  LogSizes old(limits, Index(0), Index(0), {}, 0);
  for (std::uint64_t i = 1; i <= kEntries / 4; ++i) old.appended(empty_entry(i));
  EXPECT_FALSE(old.flush_due(NodeId(3), Index(0), Index(kEntries / 4), 1'000));
  EXPECT_TRUE(old.flush_due(NodeId(3), Index(0), Index(kEntries / 4), 1'001)) << "by its age";
  EXPECT_FALSE(old.flush_due(NodeId(3), Index(kEntries / 4), Index(kEntries / 4), 1'001)) << "it is durable";
}

TEST(LogSizes, WhatIsNotAppliedYetIsNoReasonForAFlush) {
  LogSizes log(kLimits, Index(0), Index(0), {}, 0);
  for (std::uint64_t i = 1; i <= kEntries; ++i) log.appended(empty_entry(i));
  EXPECT_TRUE(log.flush_due(NodeId(1), Index(0), Index(kEntries), 0));
  EXPECT_FALSE(log.flush_due(NodeId(1), Index(0), Index(kEntries / 2), 0));
}

void lead(Lone& n) {
  while (n.core.role() != Role::leader) {
    n.tick();
    n.sync();
  }
}

void apply_one(Lone& n) {
  ASSERT_TRUE(n.core.propose(EntryKind::command, {}).has_value());
  n.take();
  n.sync();
  n.core.applied(n.applied.back().id.index);
}

TEST(LogSizes, TheCoreAsksForAFlushBeforeAnyPurgeNeedsOne) {
  Options o = Lone::options(1);
  o.compaction = kLimits;
  Lone n(o, restored({}, {}, voters(1)));
  lead(n);
  for (std::uint64_t i = 0; i < 2 * kEntries && !n.flush_wanted; ++i) {
    apply_one(n);
    n.tick(static_cast<int>(o.offer_ticks));
  }
  EXPECT_TRUE(n.flush_wanted);
  EXPECT_LT(n.core.last_log_id().index, Index(kEntries)) << "the log is shorter than what stays of it";
}

TEST(LogSizes, WhereRoomIsShortTheLogIsNotKeptForAFlushThatIsFarOff) {
  Options o = Lone::options(1);
  o.compaction = kLimits;
  o.compaction.flush_distance = 100;
  Lone n(o, restored({}, {}, voters(1)));
  lead(n);
  for (std::uint64_t i = 0; i < 3 * kEntries; ++i) apply_one(n);
  n.tick(static_cast<int>(o.offer_ticks));
  EXPECT_FALSE(n.flush_wanted);
  n.core.set_room(DiskRoom::low);
  n.tick(static_cast<int>(o.offer_ticks));
  EXPECT_TRUE(n.flush_wanted);
}

TEST(LogSizes, AtRestTheLogIsFlushedAndThenPurgedToItsLimit) {
  Options o = Lone::options(1);
  o.compaction = kLimits;
  o.compaction.flush_distance = 100;
  o.compaction.rest_ticks = 200;
  Lone n(o, restored({}, {}, voters(1)));
  lead(n);
  for (std::uint64_t i = 0; i < 3 * kEntries; ++i) apply_one(n);
  n.tick(199);
  EXPECT_FALSE(n.flush_wanted);
  n.tick(static_cast<int>(o.offer_ticks));
  EXPECT_TRUE(n.flush_wanted);
  EXPECT_EQ(n.core.log().purged().index, Index(0)) << "not before the data is durable";
  n.core.data_durable(n.core.applied());
  n.flush_wanted = false;
  n.tick(1000);
  EXPECT_FALSE(n.flush_wanted);
  EXPECT_LE(n.core.log_bytes(), kLimits.keep_bytes);
  EXPECT_GE(n.core.log_bytes(), kLimits.keep_bytes * 3 / 4);
}

TEST(LogSizes, ATrickleOfWritesIsRestAndManyOrLargeOnesEndItAtOnce) {
  LogSizes log({.rest_ticks = 200}, Index(0), Index(0), {}, 0);
  std::uint64_t last = 0;
  const auto trickle = [&] {
    for (int tick = 0; tick < 200; ++tick) {
      if (tick % 20 == 0)
        log.appended(empty_entry(++last));
      log.tick();
    }
  };
  EXPECT_FALSE(log.at_rest());
  for (int i = 0; i < 20; ++i) {
    trickle();
    EXPECT_TRUE(log.at_rest());
  }
  for (std::uint64_t i = 0; i <= LogSizes::kRestEntries; ++i) log.appended(empty_entry(++last));
  EXPECT_FALSE(log.at_rest());
  trickle();
  EXPECT_TRUE(log.at_rest());
  Entry large = empty_entry(++last);
  large.payload = Bytes(std::string(LogSizes::kRestBytes, 'x'));
  log.appended(large);
  EXPECT_FALSE(log.at_rest());
}

}  // namespace
}  // namespace kiwi::raft
