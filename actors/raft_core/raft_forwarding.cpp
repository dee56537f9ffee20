// Connects the Forwarder to the core, the peers and the state machine, and serves the forwarders of other
// nodes while this one leads. A leader's own forwarder takes the same way, without the network.

#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "actors/replica_errors.hpp"
#include "messages/codec.hpp"
#include "server/raft_commands.hpp"

namespace kiwi {
namespace {

/// For so long after a ForwardRequest a follower is served promptly. One that listens asks twice as often.
constexpr std::uint32_t kPromptTicks = 20;

}  // namespace

bool RaftState::can_forward() const {
  return options.machine.has_sessions && core->committed_feature_level() >= kFeatureLevel3 &&
         !core->removed();
}

/// A connection stays on the way that its unanswered commands took, or its order would be lost.
bool RaftState::goes_to_forwarder(const ClientCommand& command) const {
  if (!forwarder->idle() && forwarder->serves(command.client))
    return true;
  const bool leads = core->role() == raft::Role::leader;
  if (!options.forward && !command.forward && (leads || !(command.any_node || leader_lacks_redis_port())))
    return false;
  return (leads || command.mode != CommandMode::stale_read) && !writers.contains(command.client) &&
         can_forward();
}

bool RaftState::drive_forwarder() {
  if (forwarder->idle() && held.empty()) {
    answer_forwarded();
    return false;
  }
  std::vector<StateQuery> queries;
  for (auto& read : forwarder->take_reads(core->handed_out())) {
    queries.push_back({next_token, read.now_ms, std::move(read.payload)});
    reading.add(next_token++, Reading{now_ticks, std::move(read.slot), {}});
  }
  if (!queries.empty())
    run_queries(std::move(queries), QueryKind::stale);
  const auto leader = core->leader();
  if (const std::pair now(core->term(), leader); std::exchange(forwards_to, now) != now)
    forwarder->resend();
  bool served_here = false;
  while (auto request = leader ? forwarder->take_request() : std::nullopt) {
    asked_promptly_tick = now_ticks;
    served_here = leader == options.id;
    request->term = core->term();
    if (tracer)
      tracer->forwarding(forwarder->take_sampled(), *request, served_here);
    send_forwarding(leader, std::move(*request));
  }
  answer_forwarded();
  return served_here;
}

void RaftState::answer_forwarded() {
  for (auto& outcome : forwarder->take_outcomes()) {
    Origin origin = std::move(outcome.slot);
    if (outcome.kind == AnswerKind::done)
      answer(origin, std::move(outcome.response));
    else
      refuse(origin, outcome.kind);
  }
}

void RaftState::tick_forwarder() {
  forwarder->tick();
  if (!held.empty() && can_forward())
    forwarder->want_tick();
  const auto leader = core->leader();
  if (!listeners.empty() && leader && now_ticks >= asked_promptly_tick + kPromptTicks / 2 && can_forward()) {
    asked_promptly_tick = now_ticks;
    send_forwarding(leader, ForwardRequest{});
  }
  const std::uint64_t limit = options.request_timeout_ms / options.tick_ms + 1;
  for (auto next = forwarded_admin.begin(); next != forwarded_admin.end();)
    if (const auto call = *next++; call.second.since_tick + limit < now_ticks)
      admin_answered({call.first, AnswerKind::unknown, {}, false, Index()});
}

void RaftState::forwarded_applied(const Applying& batch, Applied& result) {
  const auto first = Index(result.applied.index.value + 1 - result.replies.size());
  auto skipped = result.effects.skipped.begin();
  for (const auto& [i, header] : batch.forwarded) {
    while (skipped != result.effects.skipped.end() && skipped->index < first + i) ++skipped;
    auto how = Forwarder::Applied::executed;
    if (skipped != result.effects.skipped.end() && skipped->index == first + i)
      how = skipped->session_ended ? Forwarder::Applied::session_ended : Forwarder::Applied::skipped;
    forwarder->applied(header, first + i, how, std::move(result.replies[i]));
  }
  answer_forwarded();
}

void RaftState::send_forwarding(NodeId to, PeerMessage message) {
  if (to == options.id)
    take_forwarding(to, message);
  else if (const auto peer = peers.find(to); peer != peers.end())
    self->send(peer->second, ToPeer{{std::move(message)}});
}

bool RaftState::take_forwarding(NodeId from, PeerMessage& message) {
  if (auto* request = std::get_if<ForwardRequest>(&message))
    serve_forward_request(from, *request);
  else if (const auto* index = std::get_if<ReadIndexResponse>(&message))
    forwarder->read_index(*index);
  else if (const auto* rejection = std::get_if<ForwardRejection>(&message))
    forwarder->rejected(*rejection);
  else if (const auto* admin_request = std::get_if<AdminRequest>(&message))
    serve_admin_request(from, *admin_request);
  else if (const auto* admin_response = std::get_if<AdminResponse>(&message))
    admin_answered(*admin_response);
  else
    return false;
  return true;
}

/// False for a request that the network has doubled or delayed. Its sender sends again what it still awaits.
bool RaftState::has_new_writes(NodeId from, const ForwardRequest& request) {
  if (request.writes.empty() || request.term != core->term())
    return false;
  const std::pair position(session_of(request.writes.front()).session, request.serial);
  if (!position.first)
    return true;  // a copy opens no second session
  auto& newest = newest_forwarded[from];
  if (position <= newest)
    return false;
  newest = position;
  return true;
}

void RaftState::serve_forward_request(NodeId from, ForwardRequest& request) {
  if (!options.machine.has_sessions)
    return;
  core->serve_promptly(from, kPromptTicks);
  if (!has_new_writes(from, request))
    request.writes.clear();
  if (from != options.id)
    commands_since_write += request.writes.size();
  const auto first = core->last_log_id().index + 1;
  for (const auto& write : request.writes) {
    const auto header = session_of(write);
    if (header.node != from)
      break;
    // Those after one that is missing would do nothing.
    if (const auto index = core->propose(EntryKind::command, write); !index) {
      send_forwarding(
          from, ForwardRejection{header.session, header.sequence, session_of(request.writes.back()).sequence,
                                 refusal_of(index.error())});
      break;
    }
  }
  auto traced_reads = tracer ? tracer->served(request, first, core->last_log_id().index)
                             : std::vector<CommandTracer::Traced>();
  if (request.read_round != 0 && core->read(next_token, Index()))
    asked_rounds.emplace(next_token++, AskedRound{from, request.read_round, std::move(traced_reads)});
  if (request.wants_tick && core->role() == raft::Role::leader)
    propose_tick();
}

void RaftState::read_index_ready(const raft::ReadyRead& read) {
  const auto asked = asked_rounds.extract(read.token);
  if (asked.empty())
    return;
  for (const auto& trace : asked.mapped().traces) tracer->enter(*trace, CommandTracer::Step::confirmed);
  send_forwarding(asked.mapped().node, ReadIndexResponse{asked.mapped().round, read.at, read.now_ms});
}

bool RaftState::leader_lacks_redis_port() const {
  const auto* leader = core->membership().find(core->leader());
  return leader != nullptr && leader->address.redis_port == 0;
}

bool RaftState::forwards_admin(const AdminCall& call) const {
  // A node that asks for itself follows the redirection, if there can be one.
  const bool wanted = call.any_node || (options.forward && !call.instance) || leader_lacks_redis_port();
  return wanted && core->leader() && core->leader() != options.id &&
         core->committed_feature_level() >= kFeatureLevel3 && !core->removed();
}

void RaftState::forward_admin(caf::response_promise promise, Bytes command, bool is_marker) {
  const auto debt = owe(std::move(promise), AnswerKind::unknown);
  // An answer to an earlier process of this node must fit no call.
  const auto id = options.raft.seed * 0x9e3779b97f4a7c15ull + debt;
  forwarded_admin.emplace(id, ForwardedAdmin{debt, now_ticks, is_marker});
  send_forwarding(core->leader(), AdminRequest{id, std::move(command)});
}

void RaftState::serve_admin_request(NodeId from, const AdminRequest& request) {
  const auto respond = [this, from, id = request.id](const AdminAnswer& done) {
    const auto kind = done.kind == AnswerKind::not_leader ? AnswerKind::no_leader : done.kind;
    send_forwarding(from, AdminResponse{id, kind, done.problem, done.try_again, done.index});
  };
  const auto refused = [respond](AnswerKind kind) { respond({kind, {}, {}, false, Index()}); };
  const auto failed = [refused](const caf::error& error) { refused(answer_kind_of(error)); };
  const auto decoded = decode_request(request.command);
  const auto* spec = decoded ? find_command(decoded->command) : nullptr;
  if (core->role() != raft::Role::leader || spec == nullptr ||
      !arity_fits(*spec, decoded->command.args.size()))
    return refused(AnswerKind::no_leader);
  const auto replica = caf::actor_cast<ReplicaActor>(self);
  if (spec->name == "raft.digest") {
    self->request(replica, caf::infinite, DigestMarker{})
        .then(
            [respond](Index index) {
              respond({AnswerKind::done, {}, {}, false, index});
            },
            failed);
  } else if (auto call = parse_admin_call(*spec, decoded->command)) {
    self->request(replica, caf::infinite, std::move(*call)).then(respond, failed);
  }
}

void RaftState::admin_answered(const AdminResponse& response) {
  const auto call = forwarded_admin.extract(response.id);
  if (call.empty())
    return;
  auto promise = settle(call.mapped().debt);
  if (!call.mapped().is_marker)
    promise.deliver(AdminAnswer{response.kind, {}, response.problem, response.try_again, response.index});
  else if (response.kind == AnswerKind::done)
    promise.deliver(response.index);
  else
    promise.deliver(to_caf_error(response.kind, NodeAddress{}));
}

}  // namespace kiwi
