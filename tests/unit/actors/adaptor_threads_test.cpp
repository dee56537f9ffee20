// The adaptor among real threads: it works on those of its callers and of the storage actors.

#include <gmock/gmock.h>

#include <future>

#include "actors/adaptor.hpp"
#include "actors/runtime/io_thread.hpp"

namespace kiwi::test {
namespace {
using namespace std::chrono_literals;

struct AdaptorThreadsTest : testing::Test {
  struct Config : caf::actor_system_config {
    Config() { load<caf::io::middleman>(); }
  };
  /// `storage` stands for both storage actors.
  StorageActor adaptor_before(const caf::actor& storage) {
    return spawn_adaptor(system, caf::actor_cast<LogStoreActor>(storage),
                         caf::actor_cast<StateMachineActor>(storage), 1);
  }
  static LogWrite write(std::uint64_t number) {
    LogWrite call;
    call.write = number;
    return call;
  }

  Config config;
  caf::actor_system system{config};
};

TEST_F(AdaptorThreadsTest, OnTheIoThreadWritesComeInOrderBehindAllElseThatTheirCallerSent) {
  std::vector<std::string> seen;
  std::promise<void> done;
  const auto listener = [&](caf::event_based_actor*) -> caf::behavior {
    return {[&](const LogWrite& m) {
              seen.push_back("write " + std::to_string(m.write));
              return LogWritten{m.stamp, m.write, {}};
            },
            [&](const ToPeer&) { seen.push_back("peer"); }};
  };
  const auto peer = spawn_on_io_thread(system, listener);
  const auto adaptor = adaptor_before(spawn_on_io_thread(system, listener));
  spawn_on_io_thread(system, [&](caf::event_based_actor* self) {
    self->request(adaptor, caf::infinite, write(1)).then([](const LogWritten&) {});
    self->request(adaptor, caf::infinite, write(2)).then([&](const LogWritten&) { done.set_value(); });
    self->send(peer, ToPeer{});
  });
  ASSERT_EQ(done.get_future().wait_for(20s), std::future_status::ready);
  EXPECT_THAT(seen, testing::ElementsAre("peer", "write 1", "write 2"));
}

TEST_F(AdaptorThreadsTest, WhoeverIsKilledAmongCallsAndAnswersEachCallIsAnswered) {
  constexpr std::uint64_t kCalls = 200;
  for (std::uint64_t killed_at = 0; killed_at < kCalls; ++killed_at) {
    const auto store = system.spawn<caf::detached>([]() -> caf::behavior {
      return {[](const LogWrite& m) { return LogWritten{m.stamp, m.write, {}}; }};
    });
    const auto adaptor = adaptor_before(store);
    const auto victim = killed_at % 2 == 0 ? store : caf::actor_cast<caf::actor>(adaptor);
    std::uint64_t answers = 0, written = 0;
    std::promise<void> done;
    const auto count = [&] {
      if (++answers == kCalls)
        done.set_value();
    };
    const auto caller = system.spawn([&](caf::event_based_actor* self) {
      for (std::uint64_t number = 0; number < kCalls; ++number) {
        if (number == killed_at)
          self->send_exit(victim, caf::exit_reason::kill);
        self->request(adaptor, caf::infinite, write(number))
            .then(
                [&, number](const LogWritten& m) {
                  EXPECT_EQ(m.write, number);
                  EXPECT_EQ(m.write, written++) << "none succeeds behind one that failed";
                  count();
                },
                [&](const caf::error& e) {
                  EXPECT_TRUE(e.context().match_elements<StorageError>());
                  count();
                });
      }
    });
    const auto status = done.get_future().wait_for(20s);
    caf::scoped_actor self(system);
    for (const auto& actor : {caller, store, caf::actor_cast<caf::actor>(adaptor)}) {
      self->send_exit(actor, caf::exit_reason::kill);
      self->wait_for(actor);
    }
    ASSERT_EQ(status, std::future_status::ready) << "killed at call " << killed_at;
  }
}

}  // namespace
}  // namespace kiwi::test
