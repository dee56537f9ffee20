#include "lab/invariants/progress_checks.hpp"

#include <algorithm>

#include "lab/invariants/core_checks.hpp"
#include "lab/invariants/texts.hpp"

namespace kiwi::lab::invariants {

namespace {

std::string span_text(Time time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
}

std::string although(NodeSet majority) { return ", although " + list_of(majority) + " are healthy"; }

}  // namespace

void ProgressChecks::look(Time now, const std::vector<ProgressSeen>& nodes) {
  now_ = now;
  note_health(nodes);
  note_memberships(nodes);
  check_leader(nodes);
  check_transfers(nodes);
  check_followers(nodes);
  before_.clear();
  for (const auto& seen : nodes) before_.emplace(seen.node, seen);
}

void ProgressChecks::note_health(const std::vector<ProgressSeen>& nodes) {
  const auto stayed_healthy = [&](const ProgressSeen& seen) {
    const auto before = before_.find(seen.node);
    return seen.healthy && before != before_.end() && before->second.life == seen.life;
  };
  const auto earlier = std::exchange(healthy_since_, {});
  for (const auto& from : nodes) {
    for (const auto& to : nodes) {
      const bool linked = from.node == to.node || (from.reaches & bit(to.node)) != 0;
      if (!linked || !stayed_healthy(from) || !stayed_healthy(to))
        continue;
      const auto known = earlier.find({from.node, to.node});
      healthy_since_[{from.node, to.node}] = known == earlier.end() ? now_ : known->second;
    }
  }
}

/// Whichever healthy node has the best log must be able to win with its own newest membership. One that is
/// older than the committed membership is on no such log.
void ProgressChecks::note_memberships(const std::vector<ProgressSeen>& nodes) {
  for (const auto& seen : nodes) {
    const bool committed = !seen.membership.voters.empty() && seen.membership_at <= seen.commit;
    if (committed && (!committed_ || committed_->first < seen.membership_at))
      committed_ = {seen.membership_at, seen.membership};
  }
  if (!committed_)
    return;
  std::vector<Membership> all = {committed_->second};
  for (const auto& seen : nodes) {
    if (seen.healthy && seen.membership_at > committed_->first &&
        std::find(all.begin(), all.end(), seen.membership) == all.end())
      all.push_back(seen.membership);
  }
  if (all != memberships_) {
    memberships_ = std::move(all);
    memberships_since_ = now_;
  }
}

/// The leader may be a faulty node, as long as it commits and a healthy one follows it.
void ProgressChecks::check_leader(const std::vector<ProgressSeen>& nodes) {
  for (const auto& leader : nodes) {
    const auto before = before_.find(leader.node);
    const bool commits =
        leader.commit == leader.last || (before != before_.end() && before->second.commit < leader.commit);
    const bool followed = std::any_of(nodes.begin(), nodes.end(), [&](const ProgressSeen& seen) {
      return seen.healthy && seen.leader == leader.node && seen.term == leader.term;
    });
    if (leader.ready && commits && followed)
      led_at_ = now_;
  }
  if (!overdue(led_at_))
    return;
  if (const NodeSet majority = healthy_majority({}))
    findings_.add(Check::majority_is_led,
                  "no leader has been able to commit for " + span_text(now_ - led_at_) + although(majority));
}

void ProgressChecks::check_transfers(const std::vector<ProgressSeen>& nodes) {
  const auto earlier = std::exchange(transfers_, {});
  for (const auto& seen : nodes) {
    if (seen.transfer == 0)
      continue;
    const auto known = earlier.find(seen.node);
    const bool same =
        known != earlier.end() && known->second.term == seen.term && known->second.number == seen.transfer;
    const Time since = same ? known->second.since : now_;
    transfers_[seen.node] = {since, seen.term, seen.transfer};
    if (const NodeSet majority = overdue(since) ? healthy_majority({seen.node}) : 0)
      findings_.add(Check::transfer_ends, name_of(seen.node) + " has been transferring leadership for " +
                                              span_text(now_ - since) + although(majority));
  }
}

/// How long a snapshot takes depends on its size, so only standing still counts.
void ProgressChecks::check_followers(const std::vector<ProgressSeen>& nodes) {
  const ProgressSeen* leader = nullptr;
  for (const auto& seen : nodes)
    if (seen.ready && (leader == nullptr || seen.term > leader->term))
      leader = &seen;
  const auto earlier = std::exchange(lags_, {});
  for (const auto& seen : nodes) {
    if (leader == nullptr || seen.applied >= leader->commit || !leader->membership.contains(seen.node))
      continue;
    const auto received = leader->snapshot_bytes.find(seen.node);
    Lag lag{now_, leader->term, seen.applied,
            received == leader->snapshot_bytes.end() ? 0 : received->second};
    if (const auto known = earlier.find(seen.node);
        known != earlier.end() && known->second.term == lag.term && known->second.applied == lag.applied &&
        known->second.snapshot_bytes >= lag.snapshot_bytes)
      lag = known->second;
    lags_[seen.node] = lag;
    if (const NodeSet majority = overdue(lag.since) ? healthy_majority({leader->node, seen.node}) : 0)
      findings_.add(Check::member_catches_up,
                    name_of(seen.node) + " has applied " + to_string(seen.applied) + " of the " +
                        to_string(leader->commit) + " entries that " + name_of(leader->node) +
                        " has committed, and has gained no entry and no part of a snapshot for " +
                        span_text(now_ - lag.since) + although(majority));
  }
}

NodeSet ProgressChecks::healthy_majority(const std::vector<NodeId>& with) const {
  if (memberships_.empty() || !overdue(memberships_since_))
    return 0;
  std::vector<NodeId> chosen;
  for (const NodeId node : with) {
    if (!fits(node, chosen))
      return 0;
    chosen.push_back(node);
  }
  std::vector<NodeId> candidates;
  for (const auto& [node, seen] : before_) candidates.push_back(node);
  return grown(std::move(chosen), std::move(candidates));
}

/// Tries every way to add candidates to the chosen nodes.
NodeSet ProgressChecks::grown(std::vector<NodeId> chosen, std::vector<NodeId> candidates) const {
  NodeSet nodes = 0;
  for (const NodeId node : chosen) nodes |= bit(node);
  if (std::all_of(memberships_.begin(), memberships_.end(),
                  [&](const Membership& membership) { return is_majority(nodes, membership); }))
    return nodes;
  while (!candidates.empty()) {
    const NodeId node = candidates.back();
    candidates.pop_back();
    const bool votes = std::any_of(memberships_.begin(), memberships_.end(),
                                   [&](const Membership& membership) { return membership.is_voter(node); });
    if (!votes || !fits(node, chosen))
      continue;
    chosen.push_back(node);
    if (const NodeSet found = grown(chosen, candidates))
      return found;
    chosen.pop_back();
  }
  return 0;
}

bool ProgressChecks::fits(NodeId node, const std::vector<NodeId>& chosen) const {
  const auto sound = [&](NodeId from, NodeId to) {
    const auto since = healthy_since_.find({from, to});
    return since != healthy_since_.end() && overdue(since->second);
  };
  return sound(node, node) && std::all_of(chosen.begin(), chosen.end(), [&](NodeId other) {
           return sound(node, other) && sound(other, node);
         });
}

}  // namespace kiwi::lab::invariants
