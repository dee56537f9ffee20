#pragma once

// The actor behind Node::actor(). To the raft actor it is one more port of clients, so its proposals and
// queries take the forwarder's way. It outlives the replicas of its node: an application keeps one handle,
// and its subscriptions, while the node reopens its data.

#include <atomic>
#include <cstdint>
#include <memory>

#include "actors/interfaces.hpp"
#include "actors/runtime/spawn_mode.hpp"
#include "kiwi/node.hpp"
#include "statemachine/machine_traits.hpp"

namespace kiwi {

/// See NodeStart::on_replica.
struct ReplicaStarted {
  ReplicaActor replica;
  bool in_service = false;
};

/// Not an exit message, which any actor that has the handle can cause.
struct NodeEnded {
  caf::error reason;
};

using ApiActor = NodeApi::extend<caf::reacts_to<ReplicaStarted>, caf::reacts_to<NodeEnded>>;

struct ApiOptions {
  MachineTraits machine;
  std::uint32_t request_timeout_ms = 0;
  std::uint32_t election_timeout_ms = 0;
  bool serves_peers = false;
  /// Set once the node is told to stop, or has ended.
  std::shared_ptr<std::atomic<bool>> stopping;
};

/// `place` is that of the raft actor, so that neither runs away from the other. It ends by NodeEnded.
ApiActor spawn_api(caf::actor_system& system, CorePlace place, ApiOptions options);

}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::ReplicaStarted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::NodeEnded)
