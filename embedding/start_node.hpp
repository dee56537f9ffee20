#pragma once

// The one path from options to a running node. Node::open, EmbeddedReplica::open and kiwi-node all take it.

#include <functional>

#include "actors/lifecycle/node_actor.hpp"
#include "embedding/os/process.hpp"
#include "kiwi/node.hpp"

namespace kiwi {

/// The last word on what the options are turned into, for Kiwi's own callers. Each may be empty.
struct NodeHooks {
  /// Also before each reopening, on another thread.
  std::function<void(OpenOptions&)> open;
  EnvironmentHook environment;
  /// Called once the data is open, before any actor starts.
  std::function<void(NodeStart&)> start;
  /// Set by NodeParts::start.
  std::shared_ptr<Instruments> instruments;
};

struct NodeParts {
  Node node;
  NodeActor owner;
  ReplicaActor replica;  // the first one; a node that reopens its data has another

  /// The caller has checked the options. Errors: those of Node::open.
  static caf::expected<NodeParts> start(caf::actor_system& system, NodeOptions options, NodeHooks hooks);
};

/// caf::sec::invalid_argument.
caf::error invalid_option(std::string text);

}  // namespace kiwi
