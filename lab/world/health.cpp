// Which nodes and links of the world are free of faults.

#include <algorithm>

#include "lab/world/world_impl.hpp"

namespace kiwi::lab {

void World::Impl::disturb(NodeId node, Time until) {
  auto& known = disturbed_until_[node];
  known = std::max(known, until);
}

bool World::healthy(NodeId id, Time since) const {
  SimNode* node = impl_->node(id);
  const auto disturbed = impl_->disturbed_until_.find(id);
  if (node == nullptr || (disturbed != impl_->disturbed_until_.end() && disturbed->second >= since))
    return false;
  return node->running() && !node->stopping() && !node->full() && !node->hardware().fs->faults().any() &&
         node->time().rate_ppm() == NodeTime::kNormal;
}

bool World::healthy(NodeId from, NodeId to, Time since) const {
  const Link& link = impl_->net_.link(from, to);
  return link.disturbed_at < since && link.faults == LinkFaults{} && link.held.empty() &&
         !impl_->net_.is_half_open(link);
}

}  // namespace kiwi::lab
