// Writes of sessions take effect once and in order; watches decide EXEC; entries tell what they mean for
// clients.

#include <gmock/gmock.h>

#include "statemachine/commands/connection_requests.hpp"
#include "tests/unit/statemachine/machine_fixture.hpp"

namespace kiwi::test {
namespace {

class InSessions : public ActivatedMachineTest {
 protected:
  Index open(std::uint64_t nonce) {
    write({command_of({"session"}), 0, {NodeId(2), Index(), nonce, 0}});
    return machine->applied_state().applied.index;
  }
  /// What is appended, or why nothing is.
  std::string append(Index session, std::uint64_t sequence, std::uint64_t lowest) {
    const auto text = std::to_string(sequence);
    const auto result = machine->apply(
        {entry_of({command_of({"APPEND", "k", text}), 0, {NodeId(2), session, sequence, lowest}})});
    const auto& skipped = result.value().effects.skipped;
    return skipped.empty() ? text : skipped[0].session_ended ? "ended" : "skipped";
  }
};

TEST_F(InSessions, AWriteIsExecutedOnceAndOnlyInItsTurn) {
  const auto session = open(77);
  EXPECT_EQ(append(session, 2, 1), "skipped");
  EXPECT_EQ(append(session, 1, 1), "1");
  restart();
  open(77);
  EXPECT_EQ(append(session, 1, 1), "skipped");
  EXPECT_EQ(append(session, 2, 1), "2");
  EXPECT_EQ(append(session, 5, 5), "5") << "3 and 4 were given up";
  EXPECT_EQ(append(session, 3, 3), "skipped");
  const auto next = open(78);
  EXPECT_EQ(append(session, 6, 6), "ended");
  EXPECT_EQ(append(next, 6, 6), "6");
  EXPECT_EQ(read("GET k"), "\"1256\"");
}

TEST_F(InSessions, ABatchThatTheFastPathGivesUpUsesNoNumber) {
  const auto session = open(77);
  write("SET long " + std::string(5000, 'x'));
  auto first = entry_of({command_of({"INCR", "k"}), 0, {NodeId(2), session, 1, 1}});
  auto second = entry_of({command_of({"APPEND", "long", "y"})});
  second.id.index = first.id.index + 1;
  ASSERT_FALSE(machine->apply_at_once({first, second}));
  EXPECT_EQ(append(session, 1, 1), "1");
}

class Watching : public ActivatedMachineTest {
 protected:
  /// Whether an EXEC runs after a WATCH of k and these commands.
  bool runs_after(const std::vector<std::string>& lines, std::uint64_t pause_ms = 0) {
    const auto name = "watcher" + std::to_string(++watchers_);
    write({watch_request(name, command_of({"k"}).args)});
    for (const auto& line : lines) {
      const auto entry = machine.entry_of(words_of(line));
      if (!machine->apply_at_once({entry}))
        machine.apply_one(entry);
    }
    restart();
    machine.now_ms += pause_ms;
    return write({exec_request(name, 1, {})}) != "(nil)";
  }

 private:
  int watchers_ = 0;
};

TEST_F(Watching, ExecAbortsExactlyIfTheKeyChanged) {
  EXPECT_TRUE(runs_after({"SET other 1", "DEL k", "LPOP k", "SWAPDB 0 1", "FLUSHALL"}));
  EXPECT_FALSE(runs_after({"SET k 1", "DEL k"}));
  EXPECT_FALSE(runs_after({"SADD k a"}));
  EXPECT_TRUE(runs_after({"SADD k a", "SREM k b", "INCR k"}));
  EXPECT_FALSE(runs_after({"SWAPDB 0 1"}));
  EXPECT_FALSE(runs_after({"SWAPDB 0 1"}));
  EXPECT_FALSE(runs_after({"PEXPIRE k 100"}));
  EXPECT_TRUE(runs_after({}, 99));
  EXPECT_FALSE(runs_after({}, 1));
  write("SET k 1");
  EXPECT_FALSE(runs_after({"FLUSHDB"}));
}

TEST_F(Watching, ExecAbortsIfAWatchIsMissingOrWasEvicted) {
  write({watch_request("one", command_of({"k"}).args)});
  EXPECT_EQ(write({exec_request("one", 2, {})}), "(nil)");
  const auto long_key = command_of({std::string(9u << 20, 'k')}).args;
  write({watch_request("old", long_key)});
  write({watch_request("new", long_key)});
  EXPECT_EQ(write({exec_request("old", 1, {})}), "(nil)");
  EXPECT_NE(write({exec_request("new", 1, {})}), "(nil)");
}

TEST_F(ActivatedMachineTest, EntriesTellOfEventsAndReadyKeysInTheirOrder) {
  write({keyspace_events_request("EAn")});
  restart();
  std::vector<std::string> told;
  const auto apply = [&](const std::string& line) {
    const auto effects = machine->apply({machine.entry_of(words_of(line))}).value().effects;
    for (const auto& message : effects.messages) {
      EXPECT_EQ(message.index, machine->applied_state().applied.index);
      told.push_back(message.channel.str().substr(std::string("__keyevent@0__:").size()));
    }
    return effects.ready;
  };
  const auto ready = apply("RPUSH q a b");
  ASSERT_EQ(ready.size(), 1u);
  EXPECT_EQ(std::pair(ready[0].id, ready[0].elements), std::pair(ready_key_id(0, "q"), 2ul));
  EXPECT_TRUE(apply("LPOP q 2").empty());
  apply("SET k v PX 1");
  ++machine.now_ms;
  apply("HSET k f v");
  EXPECT_THAT(told, ::testing::ElementsAre("new", "rpush", "lpop", "del", "new", "set", "expire", "expired",
                                           "new", "hset"));
}

}  // namespace
}  // namespace kiwi::test
