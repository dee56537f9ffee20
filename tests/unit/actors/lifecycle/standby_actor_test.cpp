// Who talks to a node whose data is closed.

#include "actors/lifecycle/standby_actor.hpp"

#include "tests/unit/actors/actor_world.hpp"

namespace kiwi::test {
namespace {

TEST(Standby, RefusesEachCommandAndDoesNotAnswerWhoAsksForNothing) {
  ActorWorld world;
  auto& port = world.stub();
  const auto standby = spawn_standby(world.system(), CorePlace::scheduler, {});
  Submit batch;
  batch.port = port.as<ClientPort>();
  batch.follows_up = true;
  batch.commands.push_back({7, 0, CommandMode::read, Bytes::copy_of("x")});
  world.tell(standby, batch);
  world.run();
  ASSERT_EQ(port.calls_of<Answers>().size(), 1u);
  EXPECT_EQ(port.calls_of<Answers>()[0]->as<Answers>().answers.at(0).kind, AnswerKind::out_of_service);
  batch.commands.clear();
  world.tell(standby, batch);
  world.run();
  EXPECT_EQ(port.calls_of<Answers>().size(), 1u) << "else port and standby would talk for ever";
  caf::anon_send_exit(standby, caf::exit_reason::user_shutdown);
  world.run();
}

}  // namespace
}  // namespace kiwi::test
