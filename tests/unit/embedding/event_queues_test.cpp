#include "embedding/event_queues.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace kiwi {
namespace {

NodeEvent entry_at(std::uint64_t index, std::size_t bytes = 1) {
  return EntryApplied{Index(index), 0, Bytes(std::string(bytes, 'x')), Reply::ok()};
}
NodeEvent leader_is(std::uint64_t id) { return LeaderChanged{Term(1), NodeId(id), {}, false}; }
NodeEvent membership_at(std::uint64_t index) { return MembershipChanged{Index(index), {}}; }

std::string spelled(const std::vector<NodeEvent>& events) {
  std::string text;
  for (const auto& event : events) {
    text += text.empty() ? "" : " ";
    if (const auto* leader = std::get_if<LeaderChanged>(&event))
      text += "leader:" + to_string(leader->leader);
    else if (const auto* change = std::get_if<MembershipChanged>(&event))
      text += "members:" + to_string(change->index);
    else if (const auto* entry = std::get_if<EntryApplied>(&event))
      text += to_string(entry->index);
    else
      text += "missed:" + to_string(std::get<EventsMissed>(event).up_to);
  }
  return text;
}

class EventQueuesTest : public testing::Test {
 protected:
  static constexpr EventQueues::Key kAll = 1, kLeaders = 2;

  EventQueuesTest() {
    queues_.add(kAll, {.leadership = true, .membership = true, .entries = true, .max_queued_bytes = 10'000});
    queues_.add(kLeaders, {.leadership = true});
    queues_.publish(entry_at(4));  // of an earlier subscription
    queues_.connect(Index(5), {leader_is(1), membership_at(2)});
    EXPECT_EQ(taken(kAll), "missed:5 leader:1 members:2");
    EXPECT_EQ(taken(kLeaders), "leader:1");
  }
  std::string taken(EventQueues::Key key) { return spelled(queues_.take(key)); }

  EventQueues queues_;
};

TEST_F(EventQueuesTest, EachHearsWhatItWantsOnceAndInOrder) {
  for (const auto& event : {entry_at(5), entry_at(6), leader_is(1), membership_at(2), membership_at(7),
                            leader_is(3), entry_at(9)})
    queues_.publish(event);
  EXPECT_EQ(taken(kAll), "6 members:7 leader:3 9");
  EXPECT_EQ(taken(kLeaders), "leader:3");
  queues_.add(3, {.membership = true, .entries = true});
  EXPECT_EQ(taken(3), "missed:9 members:7");
}

TEST_F(EventQueuesTest, AnOverflowIsToldAndCostsNobodyElse) {
  queues_.publish(entry_at(6, 20'000));
  EXPECT_EQ(taken(kAll), "6");
  for (const auto& event : {entry_at(7, 6'000), leader_is(2), entry_at(8, 6'000), entry_at(9)})
    queues_.publish(event);
  EXPECT_EQ(taken(kAll), "missed:8 leader:2 members:2 9");
  EXPECT_EQ(taken(kLeaders), "leader:2");
}

TEST_F(EventQueuesTest, EntriesThatAreAppliedAgainAfterAReopeningAreNotToldAgain) {
  queues_.publish(entry_at(6));
  queues_.disconnect();
  EXPECT_EQ(taken(kAll), "6 leader:0");
  queues_.connect(Index(3), {leader_is(2), membership_at(2)});
  for (const auto& event : {entry_at(4), entry_at(6), entry_at(7)}) queues_.publish(event);
  EXPECT_EQ(taken(kAll), "missed:6 leader:0 members:2 leader:2 7");
  EXPECT_EQ(taken(kLeaders), "leader:0 missed:6 leader:0 leader:2");
}

TEST_F(EventQueuesTest, AtAnyPaceAQueueIsBoundedAndNoEntryIsMissedInSilence) {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  Index heard(5);
  int gaps = 0;
  for (std::uint64_t index = 6; index < 5'000; ++index) {
    queues_.publish(random() % 100 == 0 ? EventsMissed{Index(index)} : entry_at(index, random() % 2'000));
    if (random() % 10 != 0)
      continue;
    std::size_t bytes = 0;
    for (const auto& event : queues_.take(kAll)) {
      if (const auto* entry = std::get_if<EntryApplied>(&event)) {
        ASSERT_EQ(entry->index, ++heard);
        bytes += entry->payload.size();
      } else if (const auto* missed = std::get_if<EventsMissed>(&event)) {
        heard = missed->up_to;
        ++gaps;
      }
    }
    ASSERT_EQ(heard, Index(index));
    ASSERT_LE(bytes, 10'000u);
  }
  EXPECT_GT(gaps, 50);
}

}  // namespace
}  // namespace kiwi
