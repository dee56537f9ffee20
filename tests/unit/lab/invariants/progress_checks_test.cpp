// What a healthy majority may not wait for, and what is no healthy majority.

#include "lab/invariants/progress_checks.hpp"

#include <gmock/gmock.h>

#include <functional>

namespace kiwi::lab::invariants::test {
namespace {

using namespace std::chrono_literals;

/// Three healthy voters without a leader, and a bound of 10 s.
struct ProgressChecksTest : testing::Test {
  ProgressChecksTest() {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      ProgressSeen& seen = nodes.emplace_back();
      seen.node = NodeId(id);
      seen.healthy = true;
      seen.reaches = 0b111;
      seen.membership.voters = {NodeId(1), NodeId(2), NodeId(3)};
      for (const NodeId voter : seen.membership.voters) seen.membership.members.push_back({voter, {}});
    }
  }
  void first_leads() {
    for (auto& seen : nodes) {
      seen.leader = NodeId(1);
      seen.applied = seen.commit = seen.last = Index(5);
    }
    nodes[0].ready = true;
  }
  /// The number of the invariant that is broken after so many looks, a second apart; 0: none.
  int after(int looks, const std::function<void(int)>& change = {}) {
    for (int i = 0; i < looks; ++i) {
      if (change)
        change(i);
      checks.look(now += 1s, nodes);
    }
    return findings.first() ? findings.first()->number : 0;
  }

  std::vector<ProgressSeen> nodes;
  Time now{0};
  Findings findings;
  ProgressChecks checks{10s, findings};
};

TEST_F(ProgressChecksTest, a_majority_needs_a_leader_while_the_minority_is_faulty) {
  nodes[2].healthy = false;
  EXPECT_EQ(after(10), 0);
  ASSERT_EQ(after(5), 50);
  EXPECT_THAT(findings.first()->what, testing::HasSubstr("n1,n2 are healthy"));
}

TEST_F(ProgressChecksTest, the_bound_begins_when_the_majority_is_healthy) {
  nodes[1].healthy = nodes[2].healthy = false;
  EXPECT_EQ(after(60), 0);
  nodes[1].healthy = true;
  EXPECT_EQ(after(10), 0);
  EXPECT_EQ(after(5), 50);
}

TEST_F(ProgressChecksTest, links_must_be_healthy_both_ways) {
  nodes[0].reaches = 0b010;
  nodes[1].reaches = 0b100;
  nodes[2].reaches = 0b001;
  EXPECT_EQ(after(60), 0);
}

TEST_F(ProgressChecksTest, it_must_be_the_same_majority_throughout) {
  EXPECT_EQ(after(60, [&](int i) { ++nodes[static_cast<std::size_t>(i) % 3].life; }), 0);
}

TEST_F(ProgressChecksTest, an_uncommitted_membership_of_a_healthy_node_needs_its_majority_too) {
  nodes[2].healthy = false;
  nodes[0].membership.outgoing_voters = nodes[0].membership.voters;
  nodes[0].membership.voters = {NodeId(1), NodeId(3)};
  nodes[0].membership_at = Index(7);
  EXPECT_EQ(after(60), 0);
}

TEST_F(ProgressChecksTest, a_majority_of_a_replaced_membership_is_none) {
  nodes[2].membership.voters = {NodeId(3), NodeId(4), NodeId(5)};
  nodes[2].membership_at = nodes[2].commit = Index(7);
  EXPECT_EQ(after(1), 0);
  nodes.pop_back();
  EXPECT_EQ(after(60), 0);
}

TEST_F(ProgressChecksTest, a_faulty_leader_counts_while_it_commits) {
  first_leads();
  nodes[0].healthy = false;
  nodes[0].last = Index(1000);
  EXPECT_EQ(after(60, [&](int) { nodes[0].commit = nodes[0].commit + 1; }), 0);
  EXPECT_EQ(after(15), 50);
}

TEST_F(ProgressChecksTest, a_leader_that_no_healthy_node_follows_is_none) {
  first_leads();
  nodes[0].healthy = false;
  nodes[1].leader = nodes[2].leader = NodeId();
  EXPECT_EQ(after(15), 50);
}

TEST_F(ProgressChecksTest, each_transfer_must_end) {
  first_leads();
  EXPECT_EQ(after(60, [&](int) { ++nodes[0].transfer; }), 0);
  EXPECT_EQ(after(15), 51);
}

TEST_F(ProgressChecksTest, a_snapshot_may_take_long_but_not_begin_again_for_ever) {
  first_leads();
  nodes[1].applied = Index(1);
  auto& received = nodes[0].snapshot_bytes[NodeId(2)];
  EXPECT_EQ(after(60, [&](int) { ++received; }), 0);
  EXPECT_EQ(after(15, [&](int i) { received = static_cast<std::uint64_t>(i % 5); }), 52);
}

TEST_F(ProgressChecksTest, a_follower_behind_a_faulty_link_may_lag) {
  first_leads();
  nodes[1].applied = Index(1);
  nodes[0].reaches = 0b100;
  EXPECT_EQ(after(60), 0);
}

}  // namespace
}  // namespace kiwi::lab::invariants::test
