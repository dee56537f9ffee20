#include "kiwi/replica.hpp"

#include <algorithm>
#include <utility>

#include "embedding/start_node.hpp"
#include "statemachine/redis/redis_machine.hpp"

namespace kiwi {

namespace {

Result<std::unique_ptr<StateMachine>> open_redis_machine(const std::string& dir, const Membership& initial) {
  RedisMachineOptions options;
  options.dir = dir;
  auto machine = RedisMachine::open(options, initial);
  if (!machine)
    return tl::unexpected(machine.error());
  return std::unique_ptr<StateMachine>(std::move(*machine));
}

NodeOptions node_options(const EmbeddedOptions& o) {
  NodeOptions node;
  node.dir = o.dir;
  node.id = o.id;
  node.address = o.address;
  node.initial_cluster = o.initial_cluster;
  node.bootstrap = o.initial_cluster.empty();
  node.cluster_token = o.cluster_token;
  node.bind = o.bind_address;
  node.make_machine = o.make_machine ? o.make_machine : open_redis_machine;
  node.log = o.log;
  node.unix_clock_ms = o.unix_clock_ms;
  node.serve_redis = false;
  node.election_timeout_ms = o.election_timeout_ms;
  node.heartbeat_ms = o.heartbeat_ms;
  node.request_timeout_ms = o.request_timeout_ms;
  node.max_feature_level = std::clamp(o.max_feature_level, kBaseFeatureLevel, kNewestFeatureLevel);
  node.snapshot_rate_bytes = 0;
  node.disk_reserve_bytes = 0;
  node.background_nice = 0;
  return node;
}

/// Where an EmbeddedReplica differs from a Node beyond its options.
NodeHooks embedded_hooks(bool has_network) {
  NodeHooks hooks;
  hooks.open = [](OpenOptions& open) { open.least_free_bytes = open.log_segment_bytes = 0; };
  hooks.start = [has_network](NodeStart& start) {
    const auto& memberships = start.opened.restored.memberships;
    const bool has_peers = !memberships.empty() && memberships.back().second.members.size() > 1;
    // A cluster of one that others can reach may grow.
    start.serve_peers = has_peers || (start.serve_peers && has_network);
    start.hands_over = false;
    start.reopen = nullptr;  // actor() must stay the same
    start.replica.raft.max_cached_bytes = raft::Options().max_cached_bytes;
    start.replica.stages = nullptr;
  };
  return hooks;
}

}  // namespace

struct EmbeddedReplica::Impl {
  NodeParts parts;
};

caf::expected<EmbeddedReplica> EmbeddedReplica::open(caf::actor_system& system, EmbeddedOptions options) {
  // Not check_options(): these have wider ranges.
  if (options.dir.empty())
    return invalid_option("EmbeddedOptions::dir is empty");
  if (options.heartbeat_ms == 0 || options.election_timeout_ms < 2 * options.heartbeat_ms)
    return invalid_option("election_timeout_ms must be at least twice heartbeat_ms");
  auto parts = NodeParts::start(system, node_options(options), embedded_hooks(system.has_middleman()));
  if (!parts)
    return std::move(parts.error());
  return EmbeddedReplica(std::make_unique<Impl>(Impl{std::move(*parts)}));
}

EmbeddedReplica::EmbeddedReplica(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
EmbeddedReplica::EmbeddedReplica(EmbeddedReplica&&) noexcept = default;
EmbeddedReplica& EmbeddedReplica::operator=(EmbeddedReplica&&) noexcept = default;
EmbeddedReplica::~EmbeddedReplica() = default;

const ReplicaActor& EmbeddedReplica::actor() const { return impl_->parts.replica; }
const NodeActor& EmbeddedReplica::owner() const { return impl_->parts.owner; }
bool EmbeddedReplica::running() const { return impl_ && impl_->parts.node.running(); }

const std::vector<std::string>& EmbeddedReplica::machine_limitations() const {
  return impl_->parts.node.machine_limitations();
}

bool EmbeddedReplica::wait_until_ready(std::chrono::milliseconds limit) const {
  return impl_->parts.node.wait_until_ready(limit);
}

caf::error EmbeddedReplica::stop() { return impl_ ? impl_->parts.node.stop() : caf::error(); }

}  // namespace kiwi
