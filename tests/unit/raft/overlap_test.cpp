// ReadIndex rounds and appends overlap where a round trip is long, and only there (raft/overlap.hpp).

#include "raft/overlap.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "tests/unit/raft/lone.hpp"

namespace kiwi::raft {
namespace {

constexpr std::uint64_t kFarUs = 10'000;
constexpr std::uint64_t kNearUs = 400;
constexpr std::uint64_t kSpacingUs = kFarUs / Overlap::kPerRoundTrip;

/// A leader of three whose followers answer after exactly one round trip. Disks take no time.
class DistantLeader {
 public:
  explicit DistantLeader(std::uint64_t round_trip_us, Options options = Lone::options(1))
      : n(options, restored({}, {}, voters(3))), round_trip_us_(round_trip_us) {
    n.win(2);
    settle();
    pass(2 * round_trip_us_);
    EXPECT_TRUE(n.core.read(0, Index(0)));  // measures the round trip
    settle();
    pass(2 * round_trip_us_);
    n.reads.clear();
    appends = 0;
  }

  void read() {
    reads_came_us_[++last_token_] = now_us_;
    EXPECT_TRUE(n.core.read(last_token_, Index(0)));
    settle();
  }
  void write() {
    writes_came_us_[n.core.propose(EntryKind::command, Bytes::copy_of("x")).value()] = now_us_;
    settle();
  }
  /// As the driver does: the core runs when an answer comes, and when it has asked to.
  void pass(std::uint64_t us) {
    const std::uint64_t end_us = now_us_ + us;
    while (now_us_ < end_us) {
      now_us_ = std::min(
          {end_us, n.core.overlap_due_us().value_or(end_us), mail_.empty() ? end_us : mail_.begin()->first});
      n.core.set_clock(1, now_us_);
      while (!mail_.empty() && mail_.begin()->first <= now_us_) {
        const auto answer = mail_.extract(mail_.begin());
        n.core.step(answer.mapped().to, answer.mapped().message);
      }
      settle();
    }
  }
  /// The mean time, in round trips, of so many commands that come at random, about `gap_us` apart.
  double round_trips_of(void (DistantLeader::*command)(), std::uint64_t count, std::uint64_t gap_us) {
    std::mt19937_64 random(1);
    for (std::uint64_t i = 0; i < count; ++i) {
      pass(random() % (2 * gap_us + 1));
      (this->*command)();
    }
    pass(3 * round_trip_us_);
    EXPECT_TRUE(reads_came_us_.empty() && writes_came_us_.empty()) << "all are answered";
    return static_cast<double>(waited_us_) / static_cast<double>(count * round_trip_us_);
  }
  std::uint64_t rounds() const { return n.core.counters().read_rounds - 1; }

  Lone n;
  bool answers = true;
  std::uint64_t appends = 0;  // to node 2
  std::uint64_t last_round = 0;

 private:
  void settle() {
    n.take();
    n.sync();
    for (const Outgoing& request : std::exchange(n.sent, {})) answer(request);
    for (const ReadyRead& ready : n.reads)
      if (const auto came = reads_came_us_.extract(ready.token))
        waited_us_ += now_us_ - came.mapped();
    for (const Entry& applied : std::exchange(n.applied, {})) {
      n.core.applied(applied.id.index);
      if (const auto came = writes_came_us_.extract(applied.id.index))
        waited_us_ += now_us_ - came.mapped();
    }
  }
  void answer(const Outgoing& request) {
    if (const auto* beat = std::get_if<HeartbeatRequest>(&request.message)) {
      HeartbeatResponse m;
      m.term = beat->term;
      m.round = last_round = beat->round;
      post(request.to, m);
    } else if (const auto* entries = std::get_if<AppendRequest>(&request.message)) {
      AppendResponse m;
      m.term = entries->term;
      m.success = true;
      m.match = entries->previous.index + entries->entries.size();
      m.round = entries->round;
      m.sequence = entries->sequence;
      appends += request.to == NodeId(2) ? 1 : 0;
      post(request.to, m);
    }
  }
  void post(NodeId from, PeerMessage message) {
    if (answers)
      mail_.emplace(now_us_ + round_trip_us_, Outgoing{from, std::move(message)});
  }

  std::uint64_t round_trip_us_;
  std::uint64_t now_us_ = 0;
  std::multimap<std::uint64_t, Outgoing> mail_;  // by arrival; `to` is who answers
  std::uint64_t last_token_ = 0;
  std::map<std::uint64_t, std::uint64_t> reads_came_us_;
  std::map<Index, std::uint64_t> writes_came_us_;
  std::uint64_t waited_us_ = 0;
};

TEST(Overlap, FarApartACommandTakesLittleMoreThanOneRoundTripAtAnyRate) {
  for (const auto command : {&DistantLeader::read, &DistantLeader::write})
    for (const std::uint64_t gap_us : {20'000, 1500, 300, 50}) {
      const double round_trips = DistantLeader(kFarUs).round_trips_of(command, 500, gap_us);
      EXPECT_GE(round_trips, 1.0) << gap_us;
      EXPECT_LE(round_trips, 1.04) << gap_us;
    }
}

TEST(Overlap, FarApartTheRoundTripBoundsTheMessagesWhateverTheRate) {
  constexpr std::uint64_t kCommands = 2000, kGapUs = 50;
  constexpr std::uint64_t kMost = (kCommands * kGapUs / kFarUs + 1) * Overlap::kPerRoundTrip;
  DistantLeader reader(kFarUs), writer(kFarUs);
  reader.round_trips_of(&DistantLeader::read, kCommands, kGapUs);
  writer.round_trips_of(&DistantLeader::write, kCommands, kGapUs);
  EXPECT_LE(reader.rounds(), kMost);
  EXPECT_LE(writer.appends, kMost);
}

TEST(Overlap, NearbyReadsShareOneRoundAtATimeAndNeedNoTimer) {
  DistantLeader leader(kNearUs);
  for (int i = 0; i < 1000; ++i) {
    leader.read();
    EXPECT_FALSE(leader.n.core.overlap_due_us());
    leader.pass(kNearUs / 10);
  }
  EXPECT_EQ(leader.rounds(), 101u);
}

TEST(Overlap, WithoutAnswersTheNumberInFlightIsBounded) {
  DistantLeader leader(kFarUs);
  leader.answers = false;
  for (int i = 0; i < 200; ++i) {
    leader.read();
    leader.write();
    leader.pass(kSpacingUs);
  }
  EXPECT_EQ(leader.rounds(), Overlap::kMostUnanswered);
  EXPECT_EQ(leader.appends, Overlap::kMostUnanswered);
  EXPECT_FALSE(leader.n.core.overlap_due_us());
  leader.n.beat(2, leader.last_round);
  EXPECT_EQ(leader.rounds(), Overlap::kMostUnanswered + 1) << "one round for all that waited";
}

TEST(Overlap, ARoundConfirmsTheReadsThatCameBeforeItBeganAndNoLaterOne) {
  DistantLeader leader(kFarUs);
  leader.answers = false;
  for (int i = 0; i < 3; ++i) {
    leader.read();
    leader.pass(kSpacingUs);
  }
  ASSERT_EQ(leader.rounds(), 3u);
  leader.n.beat(2, leader.last_round - 1);
  EXPECT_EQ(leader.n.reads.size(), 2u) << "the answer to the first round was lost";
  leader.n.beat(3, leader.last_round - 2);
  EXPECT_EQ(leader.n.reads.size(), 2u);
  leader.n.beat(3, leader.last_round);
  EXPECT_EQ(leader.n.reads.size(), 3u);
}

TEST(Overlap, ALeaseCountsFromTheRoundThatWasAnsweredAndNotFromALaterOne) {
  Options options = Lone::options(1);
  options.lease = true;
  DistantLeader leader(kFarUs, options);  // nobody has promised anything so far
  leader.answers = false;
  leader.read();
  const std::uint64_t first = leader.last_round;
  leader.pass(kSpacingUs);
  leader.read();
  ASSERT_EQ(leader.last_round, first + 1);
  const std::uint64_t promise_us = options.election_ticks_min * options.tick_us;
  leader.n.beat(2, first, static_cast<std::uint16_t>(promise_us / 1000));
  EXPECT_EQ(leader.n.reads.size(), 2u) << "the second one by the lease";
  leader.pass(lease_of(promise_us) - kSpacingUs - 1);
  EXPECT_TRUE(leader.n.core.lease_holds());
  leader.pass(1);
  EXPECT_FALSE(leader.n.core.lease_holds());
}

TEST(Overlap, SlowAnswersCountAsDistanceOnlyWhenNoQuickOneCameForASecond) {
  Overlap overlap;
  std::uint64_t number = 0, now_us = 0;
  const auto exchange = [&](std::uint64_t takes_us) {
    overlap.sent(++number, now_us);
    overlap.answered(number, now_us += takes_us);
    return overlap.next_us(1).has_value();
  };
  EXPECT_FALSE(overlap.next_us(1)) << "nothing is known";
  EXPECT_FALSE(exchange(kNearUs));
  for (std::uint64_t i = 1; i < Overlap::kRememberedUs / kFarUs; ++i) EXPECT_FALSE(exchange(kFarUs));
  EXPECT_TRUE(exchange(kFarUs));
  EXPECT_FALSE(exchange(kNearUs));
}

}  // namespace
}  // namespace kiwi::raft
