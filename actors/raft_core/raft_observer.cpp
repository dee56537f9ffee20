// What the subscribers of an embedded node are told (kiwi/events.hpp). Without an observer it costs nothing.

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "messages/codec.hpp"

namespace kiwi {
namespace {

/// As it was proposed. Nothing: the entry only opened a session, or was a write that did nothing.
std::optional<Bytes> executed_payload(const Entry& entry, const ApplyEffects& effects, bool has_sessions) {
  const auto header = has_sessions ? session_of(entry.payload) : SessionHeader{};
  if (!header.node)
    return entry.payload;
  if (!header.session ||
      std::ranges::binary_search(effects.skipped, entry.id.index, {}, &SkippedWrite::index))
    return std::nullopt;
  return entry.payload.window(entry.payload.view().substr(kSessionHeaderBytes));
}

}  // namespace

Observed RaftState::observe(Observe wanted) {
  observer = std::move(wanted);
  Observed from{applying.empty() ? core->applied() : applying.back().last, {leader_now()}};
  if (auto membership = committed_membership())
    from.state.emplace_back(std::move(*membership));
  return from;
}

LeaderChanged RaftState::leader_now() const {
  const bool leads = core->role() == raft::Role::leader;
  return {core->term(), core->leader(), leads ? options.address : leader_address(), leads};
}

std::optional<MembershipChanged> RaftState::committed_membership() const {
  const auto& known = core->memberships().all();
  if (known.empty() || known.front().first.index > core->commit())
    return std::nullopt;
  return MembershipChanged{known.front().first.index, known.front().second};
}

std::vector<Entry> RaftState::keep_for_observer(const std::vector<Entry>& entries) const {
  std::vector<Entry> kept;
  if (observer.actor)
    std::ranges::copy_if(entries, std::back_inserter(kept), [this](const Entry& entry) {
      return entry.kind == EntryKind::membership || (observer.entries && entry.kind == EntryKind::command);
    });
  return kept;
}

void RaftState::report_applied(const std::vector<Entry>& entries, const Applied& result) {
  if (entries.empty() || !observer.actor)
    return;
  const auto first = result.applied.index + 1 - result.replies.size();
  NodeEvents batch;
  for (const auto& entry : entries) {
    const auto index = entry.id.index;
    if (entry.kind == EntryKind::membership) {
      if (auto membership = decode_membership(entry.payload.view()))
        batch.events.emplace_back(MembershipChanged{index, std::move(*membership)});
    } else if (auto payload = executed_payload(entry, result.effects, options.machine.has_sessions)) {
      batch.events.emplace_back(
          EntryApplied{index, entry.stamp_ms, std::move(*payload), result.replies[index - first]});
    }
  }
  self->send(observer.actor, std::move(batch));
}

void RaftState::report_leader() {
  if (observer.actor)
    self->send(observer.actor, NodeEvents{{leader_now()}});
}

void RaftState::report_membership() {
  if (auto membership = observer.actor ? committed_membership() : std::nullopt)
    self->send(observer.actor, NodeEvents{{std::move(*membership)}});
}

void RaftState::report_install(Index last) {
  if (observer.actor)
    self->send(observer.actor, NodeEvents{{EventsMissed{last}}});
  report_membership();
}

}  // namespace kiwi
