// Commands that need a feature level which is not active. An older member could not read them in its log.

#include <algorithm>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"

namespace kiwi {
namespace {

/// A leader that has not activated the level by then waits for a member.
constexpr std::uint64_t kActivationTicks = 20;

}  // namespace

bool RaftState::lacks_level(const Bytes& payload) const {
  const auto active = core->committed_feature_level();
  return active < kNewestFeatureLevel && options.machine.level_of != nullptr &&
         options.machine.level_of(payload) > active;
}

bool RaftState::expects_activation() const {
  return ticks_with_leader < kActivationTicks && options.raft.activates && !stopping && core->has_cluster() &&
         core->committed_feature_level() < std::min(options.raft.formats, kNewestFeatureLevel);
}

bool RaftState::needs_activation(const Bytes& payload) const {
  return expects_activation() && core->role() == raft::Role::leader && lacks_level(payload);
}

bool RaftState::must_postpone(const Submit& m) const {
  if (m.commands.empty() || (postponed.empty() && !expects_activation()))
    return false;
  return !postponed.empty() || std::ranges::any_of(m.commands, [this](const ClientCommand& command) {
    const bool would_forward =
        (options.forward || command.any_node || command.forward) && command.mode != CommandMode::stale_read;
    return would_forward || needs_activation(command.payload);
  });
}

void RaftState::resume_postponed(bool all) {
  const std::uint64_t limit = options.request_timeout_ms / options.tick_ms;
  while (!postponed.empty() &&
         (all || !expects_activation() || postponed.front().since_tick + limit < now_ticks)) {
    const auto go_on = std::move(postponed.front().go_on);
    postponed.pop_front();
    read_clocks();
    go_on();
    schedule_drive();
  }
}

bool RaftState::refuse_for_level(Origin& origin, const Bytes& payload) {
  if (core->role() != raft::Role::leader || !lacks_level(payload))
    return false;
  // A new leader may not know yet that the activation in its log is committed.
  if (core->membership().feature_level > core->committed_feature_level())
    refuse(origin, AnswerKind::no_leader);
  else
    answer(origin,
           {Index(), Reply::error("ERR this command needs feature level 3, which the cluster activates once "
                                  "all its members run and support it")});
  return true;
}

}  // namespace kiwi
