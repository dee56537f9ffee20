// Nodes inside an application, over real loopback sockets, through the public interface.

#include <gmock/gmock.h>

#include <atomic>
#include <map>
#include <stdexcept>

#include "kiwi/node.hpp"
#include "kiwi/redis_commands.hpp"
#include "statemachine/state_machine.hpp"
#include "tests/unit/embedding/loopback.hpp"

namespace kiwi {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

Propose write(std::initializer_list<std::string_view> command) { return {*make_command(command)}; }
Query read(std::initializer_list<std::string_view> command) { return {*make_command(command)}; }

/// As written against version 0.1.0: it replies with the payload that it got.
class EchoMachine final : public StateMachine {
 public:
  static inline std::atomic<bool> disk_is_full = false;
  static Result<std::unique_ptr<StateMachine>> make(const std::string&, const Membership&) {
    return std::make_unique<EchoMachine>();
  }

  AppliedState applied_state() const override { return state_; }
  Result<ApplyResult> apply(const std::vector<Entry>& entries) override {
    ApplyResult result;
    for (const auto& entry : entries) {
      if (entry.payload.view() == "full" && disk_is_full.exchange(false))
        return tl::unexpected(
            StorageError{StorageSubject::state_machine, StorageVerb::write, StorageKind::no_space, "full"});
      result.replies.push_back(Reply::bulk(entry.payload));
    }
    state_.applied = entries.back().id;
    state_.stamp_ms = entries.back().stamp_ms;
    return result;
  }
  Result<StateAnswer> query(const StateQuery& query) override {
    StateAnswer answer;
    answer.token = query.token;
    answer.reply = Reply::bulk(query.payload);
    return answer;
  }
  Result<Index> flush() override { return Index(); }

 private:
  AppliedState state_;
};

class NodeApiTest : public testing::Test {
 protected:
  Member member(std::uint64_t id) {
    const auto port = ports_.try_emplace(id, test::free_port()).first->second;
    return {NodeId(id), {"127.0.0.1", 0, port}};
  }

  NodeOptions options_of(std::uint64_t id) {
    NodeOptions options = common_;
    options.dir = folder_.path + "/" + std::to_string(id);
    options.id = NodeId(id);
    options.address = member(id).address;
    options.election_timeout_ms = 1500;
    options.request_timeout_ms = 60'000;
    options.disk_reserve_bytes = 0;
    options.cache_bytes = 8u << 20;
    return options;
  }

  const Node& open(const NodeOptions& options) {
    auto opened = Node::open(system_, options);
    if (!opened)
      throw std::runtime_error(system_.render(opened.error()));
    return nodes_.insert_or_assign(options.id.value, std::move(*opened)).first->second;
  }

  const Node& open_alone() {
    auto options = options_of(1);
    options.bootstrap = true;
    return open(options);
  }

  void open_three() {
    common_.initial_cluster = {member(1), member(2), member(3)};
    for (std::uint64_t id = 1; id <= 3; ++id) open(options_of(id));
    for (const auto& [id, one] : nodes_) ASSERT_TRUE(one.wait_until_ready(60s));
  }

  const Node& node(std::uint64_t id) const { return nodes_.at(id); }
  NodeSummary status(std::uint64_t id) const { return node(id).call(GetStatus{true}).value(); }

  std::uint64_t leader() const {
    NodeId found;
    test::eventually([&] { return static_cast<bool>(found = status(nodes_.begin()->first).leader); });
    return found.value;
  }

  template <class Request>
  auto done(std::uint64_t id, Request request) {
    auto response = node(id).call(std::move(request));
    if (!response)
      throw std::runtime_error(system_.render(response.error()));
    return *response;
  }

  /// Takes batches of events until `enough` says so of one event.
  template <class Enough>
  void listen(Enough enough) {
    for (bool over = false; !over;)
      self_->receive(
          [&](const NodeEvents& batch) {
            for (const auto& event : batch.events) over = enough(event) || over;
          },
          caf::after(60s) >> [] { throw std::runtime_error("no more events"); });
  }
  EventSubscriber me() const { return caf::actor_cast<EventSubscriber>(self_); }

  test::Folder folder_;
  test::Config config_{true};
  caf::actor_system system_{config_};
  caf::scoped_actor self_{system_};
  NodeOptions common_;
  std::map<std::uint64_t, std::uint16_t> ports_;
  std::map<std::uint64_t, Node> nodes_;
};

TEST_F(NodeApiTest, BadOptionsAreErrorsThatNameTheOption) {
  const auto refusal = [&](auto change) {
    auto options = options_of(1);
    change(options);
    const auto opened = Node::open(system_, options);
    EXPECT_TRUE(!opened && opened.error() == caf::sec::invalid_argument);
    return opened ? "" : system_.render(opened.error());
  };
  EXPECT_THAT(refusal([](auto& o) { o.dir = ""; }), HasSubstr("dir is no path"));
  EXPECT_THAT(refusal([](auto& o) { o.heartbeat_ms = 0; }),
              HasSubstr("heartbeat_ms is 0, and must be 10 to"));
  EXPECT_THAT(refusal([](auto& o) { o.heartbeat_ms = 1000; }), HasSubstr("at least twice heartbeat_ms"));
  EXPECT_THAT(refusal([](auto& o) { o.address->host.assign(5000, 'h'); }), HasSubstr("address: the host"));
  EXPECT_THAT(refusal([](auto& o) { o.address->raft_port = 0; }), HasSubstr("RAFTPORT"));
  EXPECT_THAT(refusal([&](auto& o) {
                o.initial_cluster = {member(1), member(1)};
              }),
              HasSubstr("stands twice"));
  EXPECT_FALSE(std::filesystem::exists(folder_.path));

  auto options = options_of(1);
  options.make_machine = [](const std::string&, const Membership&) -> Result<std::unique_ptr<StateMachine>> {
    throw std::runtime_error("no machine today");
  };
  EXPECT_THAT(system_.render(Node::open(system_, options).error()), HasSubstr("no machine today"));
}

TEST_F(NodeApiTest, WhatCannotBeDecodedNeverReachesTheLog) {
  open_alone();
  const auto before = done(1, write({"SET", "k", "v"})).index;
  for (const auto& payload : {std::string(), std::string("SET k w"), std::string(40, '\3')}) {
    const auto response = done(1, Propose{Bytes::copy_of(payload)});
    EXPECT_TRUE(response.reply.is_error());
    EXPECT_EQ(response.index, Index());
    EXPECT_TRUE(done(1, Query{Bytes::copy_of(payload)}).reply.is_error());
  }
  EXPECT_EQ(node(1).call(Propose{Bytes(std::string(kMaxRequestBytes + 1, 'x'))}).error(),
            AnswerKind::too_large);
  EXPECT_EQ(status(1).commit, before);
  EXPECT_FALSE(node(1).stop());
  EXPECT_FALSE(node(1).call(GetStatus{}));
  open_alone();
  EXPECT_EQ(done(1, read({"GET", "k"})).reply.text.view(), "v");
}

TEST_F(NodeApiTest, AClusterWithoutRedisPortsGrowsAndShrinksThroughAnyMember) {
  open_alone();
  ASSERT_FALSE(node(1).call(AddSubscriber{.subscriber = me(), .membership = true}));
  open(options_of(2));
  open(options_of(3));
  EXPECT_EQ(node(2).call(write({"SET", "k", "v"})).error(), AnswerKind::no_cluster);
  done(1, AddMember{member(2)});
  ASSERT_TRUE(node(2).wait_until_ready(60s));
  done(2, AddMember{member(3)});
  std::vector<std::size_t> joint_sizes;
  listen([&](const NodeEvent& event) {
    const auto& membership = std::get<MembershipChanged>(event).membership;
    if (membership.joint())
      joint_sizes.push_back(membership.voters.size());
    return membership.voters.size() == 3 && !membership.joint();
  });
  EXPECT_THAT(joint_sizes, testing::ElementsAre(2, 3));

  ASSERT_TRUE(node(3).wait_until_ready(60s));
  const auto twice = node(3).call(AddMember{member(2)}).error();
  EXPECT_EQ(twice, Rejected::invalid);
  EXPECT_FALSE(outcome_unknown(twice));
  EXPECT_EQ(system_.render(twice), "rejected: node 2 is a member already");
  EXPECT_EQ(node(3).call(RemoveMember{NodeId(2), Index(1)}).error(), Rejected::invalid);
  EXPECT_EQ(node(3).call(AddMember{{NodeId(4), {"a b", 0, 1}}}).error(), Rejected::invalid);
  EXPECT_EQ(node(3).call(CancelChange{}).error(), Rejected::invalid);
  EXPECT_EQ(node(3).call(Join{}).error(), Rejected::invalid);

  auto moved = member(3);
  moved.address = member(30).address;
  done(3, ChangeAddress{moved});
  EXPECT_EQ(*status(leader()).membership.find(NodeId(3)), moved);
  open(options_of(4));
  done(2, ReplaceMember{NodeId(3), member(4)});
  done(2, RemoveMember{NodeId(1)});
  EXPECT_TRUE(test::eventually([&] { return status(1).removed && !status(2).changing; }));
  EXPECT_THAT(status(2).membership.voters, testing::ElementsAre(NodeId(2), NodeId(4)));
}

TEST_F(NodeApiTest, ProposalsOnAFollowerTakeEffectOnceAndInOrderWhileLeadersChange) {
  open_three();
  const auto first = leader(), mine = first % 3 + 1, other = mine % 3 + 1;
  ASSERT_FALSE(node(mine).call(AddSubscriber{.subscriber = me(), .leadership = true, .entries = true}));
  const caf::scoped_actor sender{system_};
  const auto increment = [&] {
    return sender->request(node(mine).actor(), caf::infinite, write({"INCR", "n"}));
  };
  std::vector<decltype(increment())> answers;
  const auto send_some = [&] {
    for (int i = 0; i < 100; ++i) answers.push_back(increment());
  };
  send_some();
  EXPECT_TRUE(node(mine).call(TransferLeadership{NodeId(other)}));
  send_some();
  nodes_.erase(other);
  send_some();
  auto last_read = sender->request(node(mine).actor(), caf::infinite, read({"GET", "n"}));

  const auto fail = [&](const caf::error& error) { ADD_FAILURE() << system_.render(error); };
  std::int64_t expected = 0;
  for (auto& answer : answers)
    answer.receive([&](const ClientResponse& r) { EXPECT_EQ(r.reply.integer, ++expected); }, fail);
  last_read.receive([](const ClientResponse& r) { EXPECT_EQ(r.reply.text.view(), "300"); }, fail);

  std::int64_t heard = 0;
  std::vector<NodeId> leaders;
  listen([&](const NodeEvent& event) {
    if (const auto* change = std::get_if<LeaderChanged>(&event))
      leaders.push_back(change->leader);
    if (const auto* entry = std::get_if<EntryApplied>(&event)) {
      EXPECT_EQ(entry->payload, write({"INCR", "n"}).payload);
      EXPECT_EQ(entry->reply.integer, ++heard);
    }
    return heard == 300;
  });
  EXPECT_THAT(leaders, testing::IsSupersetOf({NodeId(first), NodeId(other)}));
}

TEST_F(NodeApiTest, ATransferThatFailsIsNotRepeatedUntilTheRequestTimesOut) {
  open_three();
  const auto leads = leader(), gone = leads % 3 + 1;
  nodes_.erase(gone);
  const auto timeout = std::chrono::steady_clock::now() + 60s;
  const auto answer = node(leads).call(TransferLeadership{NodeId(gone)});
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error(), Rejected::try_again);
  EXPECT_TRUE(std::chrono::steady_clock::now() < timeout);
}

TEST_F(NodeApiTest, OnlyTheEndOfTheNodeEndsItsActor) {
  const auto api = open_alone().actor();
  self_->send_exit(api, caf::exit_reason::normal);  // as from a link
  caf::anon_send_exit(api, caf::exit_reason::user_shutdown);
  EXPECT_EQ(done(1, write({"INCR", "n"})).reply.integer, 1);
  EXPECT_FALSE(node(1).stop());
  self_->wait_for(api);
}

TEST_F(NodeApiTest, ASubscriberThatTakesNothingHoldsNothingUpAndHearsWhatItMissed) {
  open_alone();
  ASSERT_FALSE(node(1).call(AddSubscriber{.subscriber = me(), .entries = true, .max_queued_bytes = 10'000}));
  const std::string value(1000, 'v');
  for (int i = 0; i < 50; ++i) done(1, write({"SET", "k", value}));
  const auto last = done(1, write({"SET", "last", "v"})).index;
  int entries = 0, gaps = 0;
  listen([&](const NodeEvent& event) {
    const auto* entry = std::get_if<EntryApplied>(&event);
    ++(entry != nullptr ? entries : gaps);
    EXPECT_TRUE(entry == nullptr || arguments_of(entry->payload).at(0).view() == "SET");
    return (entry != nullptr ? entry->index : std::get<EventsMissed>(event).up_to) == last;
  });
  EXPECT_LE(entries, 10);
  EXPECT_EQ(gaps, 2);  // the beginning, and the overflow

  ASSERT_FALSE(node(1).call(RemoveSubscriber{me()}));
  done(1, write({"SET", "k", "v"}));
  self_->receive([](const NodeEvents&) { ADD_FAILURE() << "events after the end"; },
                 caf::after(50ms) >> [] {});
}

TEST_F(NodeApiTest, TheHandleAndItsSubscriptionsOutlastAFullDisk) {
  common_.make_machine = EchoMachine::make;
  ASSERT_TRUE(open_alone().wait_until_ready(60s));
  ASSERT_FALSE(node(1).call(AddSubscriber{.subscriber = me(), .entries = true}));
  done(1, Propose{Bytes::copy_of("before")});
  EchoMachine::disk_is_full = true;
  EXPECT_TRUE(outcome_unknown(node(1).call(Propose{Bytes::copy_of("full")}).error()));
  // Without a pause, to meet the moments between two replicas.
  for (const auto end = std::chrono::steady_clock::now() + 60s; std::chrono::steady_clock::now() < end;) {
    const auto answer = node(1).call(Query{Bytes::copy_of("meanwhile")});
    if (answer)
      break;
    ASSERT_STRNE(to_string(answer_kind_of(answer.error())), "stopping");
  }
  ASSERT_TRUE(node(1).wait_until_ready(60s));
  const auto last = done(1, Propose{Bytes::copy_of("after")}).index;
  std::string heard;
  listen([&](const NodeEvent& event) {
    const auto* entry = std::get_if<EntryApplied>(&event);
    heard += entry != nullptr ? entry->payload.str() + " " : "missed ";
    return entry != nullptr && entry->index == last;
  });
  EXPECT_THAT(heard, testing::MatchesRegex("missed before missed (full )?after "));
}

TEST_F(NodeApiTest, AMachineWithoutSessionsGetsItsPayloadsAsTheyAreAndOnlyThroughTheLeader) {
  common_.make_machine = EchoMachine::make;
  open_three();
  const Bytes payload(std::string(40, '\3'));  // as the header of a session
  EXPECT_TRUE(test::eventually([&] {
    const auto leads = leader();
    const auto echo = node(leads).call(Propose{payload});
    const auto refused = node(leads % 3 + 1).call(Propose{payload});
    return echo && echo->reply.text == payload && !refused && refused.error() == AnswerKind::not_leader &&
           leader_of(refused.error()) == member(leads).address;
  }));
}

}  // namespace
}  // namespace kiwi
