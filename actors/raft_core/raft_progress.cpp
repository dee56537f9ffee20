// What a node can show of the cluster as a whole: the members' progress, which it has from the leader, and
// the elections that it has seen.

#include <algorithm>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "messages/limits.hpp"

namespace kiwi {

namespace {
constexpr std::uint64_t kReportLifeMs = 3000;
constexpr std::size_t kElectionsKept = 16;

ProgressReport progress_at_leader(const raft::Core& core, NodeId leader) {
  const auto change = core.change_status();
  const auto last = core.last_log_id().index;
  ProgressReport report{core.term(), {}, change.rounds, change.rounds_needed};
  report.members.push_back({.id = leader, .room = core.room()});
  for (const auto& follower : core.followers()) {
    if (follower.leaving)
      continue;
    auto& member = report.members.emplace_back();
    member.id = follower.id;
    member.lag = last - std::min(last, follower.match);
    member.missing = std::ranges::count(change.silent, follower.id) != 0;
    member.room = follower.room;
    if (follower.state == raft::ProgressState::snapshot) {
      member.snapshot_bytes = follower.snapshot_bytes;
      member.snapshot_received = follower.snapshot_received;
    }
  }
  return report;
}
}  // namespace

std::optional<ProgressReport> RaftState::members_progress() {
  if (core->role() == raft::Role::leader)
    return progress_at_leader(*core, options.id);
  if (!core->leader() || core->committed_feature_level() < kFeatureLevel3)
    return std::nullopt;
  send_forwarding(core->leader(), ProgressRequest{core->term()});
  if (leaders_report.term != core->term() || (now_ticks - report_tick) * options.tick_ms > kReportLifeMs)
    return std::nullopt;
  return leaders_report;
}

bool RaftState::take_progress(NodeId from, PeerMessage& message) {
  if (const auto* request = std::get_if<ProgressRequest>(&message)) {
    if (core->role() == raft::Role::leader && request->term == core->term())
      send_forwarding(from, progress_at_leader(*core, options.id));
    return true;
  }
  auto* report = std::get_if<ProgressReport>(&message);
  // While it is replaced, a leader reports on itself beside the members.
  if (report != nullptr && from == core->leader() && report->members.size() <= kMaxMembers + 1) {
    leaders_report = std::move(*report);
    report_tick = now_ticks;
  }
  return report != nullptr;
}

void RaftState::note_election() {
  if (!core->leader() || (!elections.empty() && elections.back().term == core->term()))
    return;
  if (elections.size() == kElectionsKept)
    elections.erase(elections.begin());
  elections.push_back({core->term(), core->leader(), options.unix_clock_ms()});
  ++leaders_seen;
}

}  // namespace kiwi
