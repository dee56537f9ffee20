// While commits come soon, what many clients ask by turns leaves together: a leader's new entries wait for
// the answers to those before, and for what the answered clients ask next (Submit::follows_up,
// Core::gather_rounds).

#include "actors/raft_core/round_pace.hpp"
#include "raft_world.hpp"

namespace kiwi::test {
namespace {
using namespace std::chrono_literals;

std::size_t unwritten(RaftWorld& w) {
  std::size_t count = 0;
  for (auto* call : w.storage.calls_of<LogWrite>()) count += call->answered ? 0 : 1;
  return count;
}

/// A sole voter whose last write took a millisecond. "b" was just applied and answered; "c" waits.
struct Answered {
  Answered() {
    w.lead();
    w.follows_up = true;
    w.hold_writes = w.hold_applies = true;
    w.submit(1, {{CommandMode::write, "a"}});
    w.world.advance(1);
    w.write_one();
    w.apply_one();
    w.submit(1, {});
    w.submit(1, {{CommandMode::write, "b"}});
    w.propose("c");
    w.write_one();
    EXPECT_EQ(unwritten(w), 0u) << "b is durable and not answered yet";
    w.apply_one();
    EXPECT_EQ(w.answers(1).size(), 2u);
  }

  RaftSetup setup() {
    RaftSetup s;
    s.raft.hold_back_bytes = 10'000;
    return s;
  }
  RaftWorld w{setup()};
};

TEST(RaftFollowUps, WhatTheAnsweredClientAsksNextGoesWithWhatWaited) {
  Answered a;
  EXPECT_EQ(unwritten(a.w), 0u) << "client 1 has not said what it asks next";
  a.w.submit(1, {{CommandMode::write, "d"}});
  ASSERT_EQ(unwritten(a.w), 1u);
  EXPECT_EQ(a.w.storage.next<LogWrite>().as<LogWrite>().entries.size(), 2u);
}

TEST(RaftFollowUps, ToAskForNothingIsSaidToo) {
  Answered a;
  a.w.submit(1, {});
  EXPECT_EQ(unwritten(a.w), 1u);
}

TEST(RaftFollowUps, APortThatBreaksItsPromiseHoldsNobodyUpForMoreThanATick) {
  Answered a;
  a.w.ticks(1);
  EXPECT_EQ(unwritten(a.w), 1u);
}

TEST(RoundPace, AnswersComeSoonWhileTheyTakeLittleLongerThanTheOwnDisk) {
  RoundPace pace;
  EXPECT_FALSE(pace.answers_soon()) << "nothing is known";
  pace.durable(200us);
  pace.committed(900us);
  pace.applied(100us);
  EXPECT_TRUE(pace.answers_soon());
  for (int i = 0; i < 50; ++i) pace.committed(30ms);
  EXPECT_FALSE(pace.answers_soon()) << "a far majority";
  for (int i = 0; i < 50; ++i) pace.durable(20ms);
  EXPECT_TRUE(pace.answers_soon()) << "the own disk is no quicker";
  for (int i = 0; i < 50; ++i) pace.applied(15ms);
  EXPECT_FALSE(pace.answers_soon()) << "a slow machine";
}

}  // namespace
}  // namespace kiwi::test
