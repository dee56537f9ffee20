// The contract of statemachine/state_machine.hpp, as a machine with files of its own meets it in real
// replicas.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/sinks/ringbuffer_sink.h>
#include <spdlog/spdlog.h>

#include <array>
#include <optional>

#include "kiwi/kiwi.hpp"
#include "tests/unit/embedding/file_machine.hpp"
#include "tests/unit/embedding/loopback.hpp"

namespace kiwi::test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using Install = FileMachineScript::Install;

constexpr std::int64_t kMebibyte = 1 << 20;
/// More than the log keeps by default, with the quarter by which it may exceed that.
constexpr std::int64_t kEnoughToPurge = 96 * kMebibyte;

class OwnFiles : public testing::Test {
 protected:
  void form(std::uint64_t size) {
    for (std::uint64_t id = 1; id <= size; ++id)
      members_.push_back({NodeId(id), {"127.0.0.1", free_port(), free_port()}});
  }

  caf::error open(std::size_t i) {
    replicas_.at(i).reset();
    EmbeddedOptions options;
    options.dir = folder_.path + "/" + std::to_string(i);
    options.id = members_[i].id;
    options.address = members_[i].address;
    options.initial_cluster = members_;
    options.election_timeout_ms = 2000;
    options.request_timeout_ms = 60'000;
    options.log = std::make_shared<spdlog::logger>("kiwi", log_);
    options.make_machine = [this, i](const std::string& dir,
                                     const Membership&) -> Result<std::unique_ptr<StateMachine>> {
      return std::make_unique<FileMachine>(dir, scripts_.at(i));
    };
    auto replica = EmbeddedReplica::open(system_, options);
    if (!replica)
      return replica.error();
    replicas_.at(i) = std::move(*replica);
    return {};
  }

  template <class Response, class Request>
  std::optional<Response> ask(std::size_t i, Request request) {
    std::optional<Response> answer;
    const caf::scoped_actor self{system_};
    self->request(replicas_.at(i)->actor(), caf::infinite, std::move(request))
        .receive([&](Response& response) { answer = std::move(response); }, [](const caf::error&) {});
    return answer;
  }
  NodeStatus status(std::size_t i) { return *ask<StatusPtr>(i, StatusRequest{}).value(); }
  std::int64_t held_by(std::size_t i) {
    return ask<ClientResponse>(i, Query{{}, true}).value_or(ClientResponse{}).reply.integer;
  }

  /// At whichever of the first `running` members leads.
  void write_enough_to_purge(std::size_t running) {
    const Bytes payload(std::string(4 * kMebibyte, 'x'));
    std::size_t at = 0;
    for (std::int64_t written = 0; written < kEnoughToPurge;)
      ASSERT_TRUE(eventually([&] {
        const auto response = ask<ClientResponse>(at, Propose{payload});
        written = response ? response->reply.integer : written;
        at = response ? at : (at + 1) % running;
        return response.has_value();
      }));
  }

  /// Two of three members run, and have purged what the third needs.
  void leave_the_third_behind() {
    form(3);
    ASSERT_FALSE(open(0));
    ASSERT_FALSE(open(1));
    ASSERT_NO_FATAL_FAILURE(write_enough_to_purge(2));
    ASSERT_TRUE(eventually([&] { return status(0).log_purged.index && status(1).log_purged.index; }));
  }

  Folder folder_;
  Config config_{true};
  caf::actor_system system_{config_};
  std::shared_ptr<spdlog::sinks::ringbuffer_sink_mt> log_ =
      std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(1000);
  std::vector<Member> members_;
  std::array<FileMachineScript, 3> scripts_;
  std::array<std::optional<EmbeddedReplica>, 3> replicas_;
};

TEST_F(OwnFiles, FlushIsCalledBeforeAPurgeAndNothingIsLost) {
  scripts_[0].install = Install::unsupported;
  form(1);
  ASSERT_FALSE(open(0));
  ASSERT_NO_FATAL_FAILURE(write_enough_to_purge(1));
  ASSERT_TRUE(eventually([&] { return status(0).log_purged.index; }));
  EXPECT_GE(FileMachine(folder_.path + "/0/data", scripts_[1]).applied_state().applied.index,
            status(0).log_purged.index);
  ASSERT_FALSE(open(0));
  EXPECT_TRUE(eventually([&] { return held_by(0) >= kEnoughToPurge; }));
}

TEST_F(OwnFiles, AMachineIsToldAtOpenWhatItLacks) {
  scripts_[0].install = Install::unsupported;
  form(3);
  ASSERT_FALSE(open(0));
  EXPECT_THAT(log_->last_formatted(), Contains(HasSubstr("offers no snapshots")));
  EXPECT_THAT(log_->last_formatted(), Contains(HasSubstr("grows without bound")));
  EXPECT_THAT(replicas_[0]->machine_limitations(),
              ElementsAre(HasSubstr("persists_state"), HasSubstr("can never catch up")));
}

TEST_F(OwnFiles, WithoutSnapshotsTheLogStaysForAMemberThatLags) {
  for (auto& script : scripts_) script.install = Install::unsupported;
  form(3);
  ASSERT_FALSE(open(0));
  ASSERT_FALSE(open(1));
  ASSERT_NO_FATAL_FAILURE(write_enough_to_purge(2));
  ASSERT_FALSE(open(2));
  EXPECT_TRUE(eventually([&] { return held_by(2) >= kEnoughToPurge; }));
  EXPECT_FALSE(status(0).log_purged.index || status(1).log_purged.index);
}

TEST_F(OwnFiles, EachOperationIsCalledInItsPlace) {
  scripts_[2].receives_in = "my-folder";
  ASSERT_NO_FATAL_FAILURE(leave_the_third_behind());
  ASSERT_FALSE(open(2));
  ASSERT_TRUE(eventually([&] { return held_by(2) >= kEnoughToPurge && scripts_[2].calls().size() >= 3; }));
  EXPECT_THAT(scripts_[2].calls(),
              ElementsAre("begin_receiving_snapshot", "install_snapshot", "finish_install"));
  EXPECT_THAT((std::vector{scripts_[0].calls(), scripts_[1].calls()}),
              Contains(Contains("get_current_snapshot")));
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(folder_.path + "/2/snapshots/incoming"); }));
}

class OwnInstall : public OwnFiles, public testing::WithParamInterface<Install> {};

TEST_P(OwnInstall, ACrashBeforeTheLogFollowsIsFinishedAtTheNextOpen) {
  scripts_[2].install = GetParam();
  scripts_[2].crashes_after_install = true;
  ASSERT_NO_FATAL_FAILURE(leave_the_third_behind());
  for (const bool before_install : {true, false}) {
    scripts_[2].crashes_before_install = before_install;
    ASSERT_FALSE(open(2));
    ASSERT_TRUE(eventually([&] { return !replicas_[2]->running(); }));
    EXPECT_THAT(system_.render(replicas_[2]->stop()), HasSubstr("crash"));
  }
  EXPECT_THAT(scripts_[2].calls(), testing::Not(Contains("finish_install")));
  const auto reopened = open(2);
  ASSERT_FALSE(reopened) << system_.render(reopened);
  EXPECT_EQ(scripts_[2].calls().back(), "finish_install");
  EXPECT_TRUE(eventually([&] { return held_by(2) >= kEnoughToPurge && status(2).caught_up; }));
}

INSTANTIATE_TEST_SUITE_P(By, OwnInstall, testing::Values(Install::by_rename, Install::by_helpers));

}  // namespace
}  // namespace kiwi::test
