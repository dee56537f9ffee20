// When the core's thread may wait for its own disk (LogWrite::at_once).

#include "raft_world.hpp"

namespace kiwi::test {
namespace {

/// What the log store was told with what a leader's clients ask together.
bool leader_may_wait(std::vector<RaftWorld::Command> commands) {
  RaftWorld w;
  w.lead();
  w.submit(1, std::move(commands));
  const auto writes = w.storage.calls_of<LogWrite>();
  EXPECT_FALSE(writes.empty() || writes.back()->as<LogWrite>().entries.empty());
  return writes.back()->as<LogWrite>().at_once;
}

TEST(RaftDiskWait, ForALoneCommandThereIsNothingElseToDo) {
  EXPECT_TRUE(leader_may_wait({RaftWorld::set("a")}));
}

TEST(RaftDiskWait, SeveralClientsAreToldWhenALeadersDiskHangs) {
  EXPECT_FALSE(leader_may_wait({RaftWorld::set("a"), RaftWorld::set("b")}));
}

}  // namespace
}  // namespace kiwi::test
