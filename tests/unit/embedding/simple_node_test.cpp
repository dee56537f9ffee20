// A simple state machine in a real node.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <stdexcept>

#include "examples/lock_service/lock_table.hpp"
#include "kiwi/simple_client.hpp"
#include "tests/unit/embedding/loopback.hpp"

namespace kiwi::test {
namespace {

using locks::Acquire;
using locks::LastLease;
using locks::LockTable;
using locks::Release;

constexpr std::uint64_t kKeepBytes = 8U << 20;

struct SimpleNode : testing::Test {
  NodeOptions options_of(const MachineDefinition& machine, const Member& member) const {
    NodeOptions options;
    options.dir = folder.path + "/" + to_string(member.id);
    options.id = member.id;
    options.address = member.address;
    options.bootstrap = member.id == first.id;
    options.make_machine = machine;
    options.log_storage = log_storage;
    options.log_keep_bytes = kKeepBytes;
    options.request_timeout_ms = 60'000;
    return options;
  }

  Node open(const MachineDefinition& machine) {
    auto node = Node::open(system, options_of(machine, first));
    if (!node || !node->wait_until_ready(std::chrono::seconds(60)))
      throw std::runtime_error(node ? "not ready" : system.render(node.error()));
    return std::move(*node);
  }

  LogStorageFactory log_storage;
  Folder folder;
  Member first{NodeId(1), {"127.0.0.1", 0, free_port()}};
  Config config{true};
  caf::actor_system system{config};
};

TEST_F(SimpleNode, TheLogStaysBoundedOver400MiBOfWrites) {
  auto node = open(simple_machine<LockTable>());
  EXPECT_THAT(node.machine_limitations(), testing::IsEmpty());
  const auto lease = propose<LockTable>(node, Acquire{"printer", "alice", 3'600'000}).value();
  const Release large{std::string(1U << 20, 'x'), 0};
  for (int mebibytes = 1; mebibytes <= 400; ++mebibytes) {
    ASSERT_EQ(propose<LockTable>(node, large), false);
    // A purge follows the writes by a few ticks, in which a fast disk takes any amount.
    if (mebibytes % 50 != 0)
      continue;
    ASSERT_TRUE(eventually([&] {
      const auto status = node.call(GetStatus{.with_storage = true}).value();
      return status.log_bytes <= 2 * kKeepBytes && status.log_disk_bytes <= 160U << 20;
    })) << mebibytes;
  }
  ASSERT_FALSE(node.stop());
  node = open(simple_machine<LockTable>());
  EXPECT_EQ(query<LockTable>(node, LastLease{"printer"}).value().value().token, lease.token);
}

TEST_F(SimpleNode, ANewMemberStartsFromAStoredSnapshotThatDoesNotKnowIt) {
  const auto node = open(simple_machine<LockTable>());
  const auto lease = propose<LockTable>(node, Acquire{"printer", "alice", 3'600'000}).value();
  ASSERT_TRUE(propose<LockTable>(node, Release{std::string(2 * kKeepBytes, 'x'), 0}));
  ASSERT_TRUE(eventually([&] { return node.call(GetStatus{})->purged.value > lease.token; }));
  const Member second{NodeId(2), {"127.0.0.1", 0, free_port()}};
  const auto joiner = Node::open(system, options_of(simple_machine<LockTable>(), second));
  ASSERT_TRUE(joiner && node.call(AddMember{second}));
  ASSERT_TRUE(eventually([&] {
    const auto status = joiner->call(GetStatus{}).value();
    return status.ready && status.membership.voters.size() == 2 && !status.changing;
  }));
  EXPECT_EQ(propose<LockTable>(*joiner, Release{"printer", lease.token}), true);
  EXPECT_EQ(std::filesystem::hard_link_count(folder.path + "/1/data/state.snapshot"), 2U) << "sent as it lay";
}

TEST_F(SimpleNode, RunsOnTheRocksDbLogStore) {
  log_storage = rocksdb_log_storage();
  auto node = open(simple_machine<LockTable>());
  const auto lease = propose<LockTable>(node, Acquire{"printer", "alice", 3'600'000}).value();
  ASSERT_FALSE(node.stop());
  EXPECT_TRUE(std::filesystem::exists(folder.path + "/1/log/store/CURRENT"));
  // Without the snapshot of the shutdown, the lease can only come from the log.
  std::filesystem::remove(folder.path + "/1/data/state.snapshot");
  node = open(simple_machine<LockTable>());
  EXPECT_EQ(query<LockTable>(node, LastLease{"printer"}).value().value().token, lease.token);
}

TEST_F(SimpleNode, AnUndecodableProposalDoesNotReachTheLog) {
  const auto node = open(simple_machine<LockTable>());
  const auto before = propose<LockTable>(node, Acquire{"a", "alice", 1}).value().token;
  const auto refused = node.call(Propose{Bytes(encode_query<LockTable>(LastLease{"a"}))}).value();
  EXPECT_EQ(refused.index, Index(0));
  EXPECT_THAT(system.render(reply_of<bool>(refused).error()),
              testing::HasSubstr("not made by encode_command"));
  EXPECT_EQ(propose<LockTable>(node, Acquire{"b", "bob", 1}).value().token, before + 1);
}

struct BrokenTable : LockTable {
  using LockTable::apply;
  bool apply(const Release&, const ApplyContext&) { throw std::logic_error("a bug"); }
};

TEST_F(SimpleNode, AnExceptionInApplyStopsTheNodeAndAFixedProgramGoesOn) {
  auto node = open(simple_machine<BrokenTable>());
  const auto lease = propose<BrokenTable>(node, Acquire{"printer", "alice", 3'600'000}).value();
  EXPECT_TRUE(outcome_unknown(propose<BrokenTable>(node, Release{"printer", lease.token}).error()));
  ASSERT_TRUE(eventually([&] { return !node.running(); }));
  EXPECT_THAT(system.render(node.stop()), testing::HasSubstr("a bug"));
  node = open(simple_machine<LockTable>());
  EXPECT_FALSE(query<LockTable>(node, LastLease{"printer"}).value());
}

}  // namespace
}  // namespace kiwi::test
