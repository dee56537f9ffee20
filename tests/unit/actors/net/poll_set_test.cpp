// An epoll set in the IO loop of a real CAF system: pipes become ready, owners come and go.

#include "actors/net/poll_set.hpp"

#include <gtest/gtest.h>
#include <unistd.h>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <future>
#include <memory>

#include "actors/net/peer_socket.hpp"

namespace kiwi::test {
namespace {
using namespace std::chrono_literals;

struct Pipe {
  Pipe() {
    int ends[2] = {-1, -1};
    EXPECT_EQ(::pipe(ends), 0);
    from = OwnedSocket(ends[0]);
    to = OwnedSocket(ends[1]);
  }
  OwnedSocket from, to;
};

struct PollSetTest : testing::Test {
  struct Config : caf::actor_system_config {
    Config() { load<caf::io::middleman>(); }
  };
  /// On the IO thread, to which sets belong.
  void in_loop(const std::function<void()>& what) {
    std::promise<void> done;
    system.middleman().backend().post([&] {
      what();
      done.set_value();
    });
    ASSERT_EQ(done.get_future().wait_for(20s), std::future_status::ready);
  }

  Config config;
  caf::actor_system system{config};
};

TEST_F(PollSetTest, TheOwnerIsCalledForWhatIsReadyAndSeesWhich) {
  Pipe quiet, loud;
  std::unique_ptr<PollSet> set;
  std::promise<std::uint64_t> seen;
  in_loop([&] {
    set = std::make_unique<PollSet>();
    set->start(system, [&] {
      for (const auto& event : set->look()) {
        seen.set_value(event.data.u64);
        set->change(loud.from.fd(), 2, 0);  // what is not read would be told again and again
      }
    });
    EXPECT_TRUE(set->add(quiet.from.fd(), 1, EPOLLIN));
    EXPECT_TRUE(set->add(loud.from.fd(), 2, EPOLLIN));
    EXPECT_FALSE(set->add(loud.from.fd(), 2, EPOLLIN)) << "it is in already";
  });
  EXPECT_EQ(::write(loud.to.fd(), "x", 1), 1);
  auto tag = seen.get_future();
  ASSERT_EQ(tag.wait_for(20s), std::future_status::ready);
  EXPECT_EQ(tag.get(), 2u);
  in_loop([&] { set.reset(); });
}

TEST_F(PollSetTest, ASetMayEndInItsOwnCall) {
  Pipe pipe;
  auto set = std::make_shared<std::unique_ptr<PollSet>>();
  std::promise<void> ended;
  in_loop([&] {
    *set = std::make_unique<PollSet>();
    (*set)->start(system, [&] {
      set->reset();
      ended.set_value();
    });
    EXPECT_TRUE((*set)->add(pipe.from.fd(), 1, EPOLLIN));
  });
  EXPECT_EQ(::write(pipe.to.fd(), "x", 1), 1);
  ASSERT_EQ(ended.get_future().wait_for(20s), std::future_status::ready);
  in_loop([] {});  // the loop goes on
}

TEST_F(PollSetTest, ASetThatComesAndGoesWithinOnePassLeavesNothing) {
  Pipe pipe;
  in_loop([&] {
    PollSet set;
    set.start(system, [] { ADD_FAILURE() << "it was never there"; });
    EXPECT_TRUE(set.add(pipe.from.fd(), 1, EPOLLIN));
    EXPECT_EQ(::write(pipe.to.fd(), "x", 1), 1);
  });
  in_loop([] {});
  PollSet never_started;
}

}  // namespace
}  // namespace kiwi::test
