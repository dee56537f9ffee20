#include "lab/fault/progress_watch.hpp"

#include <memory>

#include "lab/invariants/progress_checks.hpp"

namespace kiwi::lab {
namespace {

class ProgressWatch {
 public:
  ProgressWatch(const World& world, Time bound) : world_(world), checks_(bound, findings_) {}

  std::optional<BrokenInvariant> stepped() {
    if (world_.now() < looked_at_ + kLooksApart) {
      return std::nullopt;
    }
    std::vector<invariants::ProgressSeen> nodes;
    for (const NodeView& view : world_.nodes()) {
      if (const raft::Core* core = world_.core(view.id); core != nullptr && !view.paused) {
        nodes.push_back(seen_of(view, *core));
      }
    }
    for (auto& from : nodes) {
      for (const auto& to : nodes) {
        if (from.node != to.node && world_.healthy(from.node, to.node, looked_at_)) {
          from.reaches |= invariants::bit(to.node);
        }
      }
    }
    looked_at_ = world_.now();
    checks_.look(looked_at_, nodes);
    auto broken = findings_.first();
    if (broken) {
      broken->at = looked_at_;
    }
    return broken;
  }

 private:
  static constexpr Time kLooksApart = std::chrono::milliseconds(100);

  invariants::ProgressSeen seen_of(const NodeView& view, const raft::Core& core) const {
    invariants::ProgressSeen seen;
    seen.node = view.id;
    seen.life = view.life;
    seen.healthy = world_.healthy(view.id, looked_at_) && core.room() == DiskRoom::enough;
    seen.term = view.term;
    seen.leader = view.leader;
    seen.applied = view.applied;
    seen.commit = view.commit;
    seen.last = view.last;
    seen.membership = core.membership();
    seen.membership_at = core.change_status().entry;
    seen.ready = core.leader_ready();
    seen.transfer = core.transferring() ? core.counters().transfers : 0;
    for (const auto& follower : core.followers()) {
      seen.snapshot_bytes[follower.id] = follower.snapshot_received;
    }
    return seen;
  }

  const World& world_;
  invariants::Findings findings_;
  invariants::ProgressChecks checks_;
  Time looked_at_{0};
};

}  // namespace

void demand_progress(World& world, Time bound) {
  world.on_step([watch = std::make_shared<ProgressWatch>(world, bound)](NodeId) { return watch->stepped(); });
}

}  // namespace kiwi::lab
