#include "embedding/api_actor.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "actors/raft_core/observer.hpp"
#include "actors/replica_errors.hpp"
#include "actors/runtime/io_thread.hpp"
#include "embedding/admin_calls.hpp"
#include "embedding/event_queues.hpp"

namespace kiwi {
namespace {

struct RepeatCall {
  std::uint64_t token = 0;
  AdminCall call;
  caf::actor_clock::time_point until;
};

}  // namespace
}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::RepeatCall)

namespace kiwi {
namespace {

constexpr std::uint64_t kMostPendingBytes = 64u << 20;
constexpr std::size_t kMostPendingRequests = 100'000;
constexpr std::chrono::milliseconds kRepeatPause{50};
/// In ClientCommand::client, sets a sender apart from the connections of the Redis port.
constexpr std::uint64_t kSenderBit = 1ull << 63;

using ApiImpl =
    ApiActor::extend<caf::reacts_to<Answers>, caf::reacts_to<NodeEvents>, caf::reacts_to<RepeatCall>>;

struct ApiState {
  using Self = ApiImpl::stateful_pointer<ApiState>;
  static constexpr const char* name = "api";

  explicit ApiState(Self actor) : self(actor) {}

  /// A request that is not answered yet. CAF would drop its promise in silence.
  struct Pending {
    caf::response_promise promise;
    std::uint64_t bytes = 0;
    bool may_take_effect = false;
  };

  /// Takes the current request, and calls `send` with its token, unless it is refused.
  template <class Response, class Send>
  caf::result<Response> take_request(std::uint64_t bytes, bool may_take_effect, Send send);
  /// Nothing if it was given up.
  template <class Response>
  void deliver(std::uint64_t token, Response response);
  /// A replica also stops when its node only reopens the data.
  caf::error without_replica() const;
  void refuse(std::uint64_t token, caf::error error);
  template <class Request, class Then>
  void ask_replica(std::uint64_t token, Request request, Then then);

  caf::result<ClientResponse> propose(Propose& m);
  caf::result<ClientResponse> query(Query& m);
  caf::result<ClientResponse> submit(CommandMode mode, Bytes payload);
  void send_commands(std::vector<ClientCommand> commands);
  void answered(Answers& m);
  caf::result<NodeSummary> status(const GetStatus& m);
  caf::result<Accepted> administer(caf::expected<AdminCall> call);
  void call_replica(const RepeatCall& m);

  EventSubscriber subscriber_or_sender(const EventSubscriber& named) const;
  caf::result<void> add_subscriber(const AddSubscriber& m);
  void remove_subscriber(caf::actor_id id);
  /// Tells the replica what the subscribers want, if that has changed.
  void observe();
  void publish(NodeEvents& m);
  void send_events();

  void replica_started(const ReplicaStarted& m);
  void replica_lost();

  Self self;
  ApiOptions options;
  ReplicaActor replica;  // null: between two of them
  bool in_service = false;
  std::map<std::uint64_t, Pending> pending;
  std::uint64_t pending_bytes = 0;
  std::uint64_t next_token = 1;

  std::map<caf::actor_id, EventSubscriber> subscribers;  // same keys as `queues`
  std::set<caf::actor_id> busy;                          // they have not answered their last batch
  EventQueues queues;
  Observe observing;               // as the replica was told last
  std::uint64_t observations = 0;  // how often it was told
};

// --- Requests

template <class Response, class Send>
caf::result<Response> ApiState::take_request(std::uint64_t bytes, bool may_take_effect, Send send) {
  if (!replica)
    return without_replica();
  if (bytes > kMaxRequestBytes)
    return to_caf_error(AnswerKind::too_large, {});
  if (pending.size() >= kMostPendingRequests || pending_bytes + bytes > kMostPendingBytes)
    return to_caf_error(AnswerKind::overloaded, {});
  auto promise = self->make_response_promise<Response>();
  pending.emplace(next_token, Pending{promise, bytes, may_take_effect});
  pending_bytes += bytes;
  send(next_token++);
  return promise;
}

template <class Response>
void ApiState::deliver(std::uint64_t token, Response response) {
  if (auto request = pending.extract(token); !request.empty()) {
    pending_bytes -= request.mapped().bytes;
    request.mapped().promise.deliver(std::move(response));
  }
}

caf::error ApiState::without_replica() const {
  return to_caf_error(*options.stopping ? AnswerKind::stopping : AnswerKind::out_of_service, {});
}

void ApiState::refuse(std::uint64_t token, caf::error error) {
  deliver(token, answer_kind_of(error) == AnswerKind::stopping ? without_replica() : std::move(error));
}

template <class Request, class Then>
void ApiState::ask_replica(std::uint64_t token, Request request, Then then) {
  self->request(replica, caf::infinite, std::move(request))
      .then(std::move(then), [this, token](caf::error& error) { refuse(token, std::move(error)); });
}

caf::result<ClientResponse> ApiState::propose(Propose& m) {
  if (m.payload.size() <= kMaxRequestBytes && options.machine.reject)
    if (auto reply = options.machine.reject(m.payload))
      return ClientResponse{Index(), std::move(*reply)};
  return submit(CommandMode::write, std::move(m.payload));
}

caf::result<ClientResponse> ApiState::query(Query& m) {
  if (!m.stale)
    return submit(CommandMode::read, std::move(m.payload));
  // Not as CommandMode::stale_read, which a leader serves only while it has a majority.
  return take_request<ClientResponse>(m.payload.size(), false, [&](std::uint64_t token) {
    ask_replica(token, std::move(m), [this, token](ClientResponse& r) { deliver(token, std::move(r)); });
  });
}

caf::result<ClientResponse> ApiState::submit(CommandMode mode, Bytes payload) {
  const auto client = kSenderBit | (self->current_sender() ? self->current_sender()->id() : 0);
  return take_request<ClientResponse>(payload.size(), mode == CommandMode::write, [&](std::uint64_t token) {
    send_commands({{.client = client, .slot = token, .mode = mode, .payload = payload, .forward = true}});
  });
}

void ApiState::send_commands(std::vector<ClientCommand> commands) {
  Submit m;
  m.port = caf::actor_cast<ClientPort>(self);
  m.commands = std::move(commands);
  m.listens = observing.entries;
  self->send(replica, std::move(m));
}

void ApiState::answered(Answers& m) {
  for (auto& answer : m.answers) {
    if (answer.kind == AnswerKind::done)
      deliver(answer.slot, ClientResponse{answer.index, std::move(answer.reply)});
    else
      refuse(answer.slot, to_caf_error(answer.kind, answer.leader));
  }
}

caf::result<NodeSummary> ApiState::status(const GetStatus& m) {
  return take_request<NodeSummary>(0, false, [&](std::uint64_t token) {
    ask_replica(token, StatusRequest{m.with_storage},
                [this, token](const StatusPtr& found) { deliver(token, summary_of(*found)); });
  });
}

caf::result<Accepted> ApiState::administer(caf::expected<AdminCall> call) {
  if (!call)
    return std::move(call.error());
  if (!options.serves_peers)
    return caf::make_error(Rejected::invalid, std::string("this node has no address for others to reach"));
  const auto until = self->clock().now() + std::chrono::milliseconds(options.request_timeout_ms);
  return take_request<Accepted>(0, true, [&](std::uint64_t token) {
    call_replica({token, std::move(*call), until});
  });
}

void ApiState::call_replica(const RepeatCall& m) {
  if (!pending.contains(m.token))
    return;
  ask_replica(m.token, m.call, [this, m, asked = self->clock().now()](const AdminAnswer& answer) {
    auto again = m;
    // A transfer that was aborted has held up writes for longer than this, and so is not repeated.
    if (m.call.what == AdminCall::What::transfer && answer.try_again)
      again.until = std::min(m.until, asked + std::chrono::milliseconds(options.election_timeout_ms));
    if (worth_repeating(answer) && self->clock().now() < again.until)
      self->delayed_send(self, kRepeatPause, std::move(again));
    else if (auto error = error_of(answer))
      refuse(m.token, std::move(error));
    else
      deliver(m.token, Accepted{answer.index});
  });
}

// --- Subscriptions

EventSubscriber ApiState::subscriber_or_sender(const EventSubscriber& named) const {
  return named ? named : caf::actor_cast<EventSubscriber>(self->current_sender());
}

caf::result<void> ApiState::add_subscriber(const AddSubscriber& m) {
  const auto subscriber = subscriber_or_sender(m.subscriber);
  if (!subscriber)
    return caf::make_error(Rejected::invalid, std::string("AddSubscriber names no subscriber"));
  if (subscribers.emplace(subscriber.id(), subscriber).second)
    self->monitor(subscriber);
  queues.add(subscriber.id(), m);
  observe();
  send_events();
  return caf::unit;
}

void ApiState::remove_subscriber(caf::actor_id id) {
  if (const auto gone = subscribers.extract(id); !gone.empty()) {
    self->demonitor(gone.mapped().address());
    queues.remove(id);
    observe();
  }
}

void ApiState::observe() {
  const Observe wanted{queues.empty() ? EventSubscriber() : caf::actor_cast<EventSubscriber>(self),
                       queues.wants_entries()};
  if (!in_service || (wanted.actor == observing.actor && wanted.entries == observing.entries))
    return;
  observing = wanted;
  self->request(caf::actor_cast<ObservedReplica>(replica), caf::infinite, wanted)
      .then(
          [this, number = ++observations](Observed& from) {
            if (number != observations || !observing.actor)
              return;
            queues.connect(from.handed_out, std::move(from.state));
            send_events();
          },
          [](const caf::error&) {});  // its end is heard as a down message
  send_commands({});                  // for Submit::listens
}

void ApiState::publish(NodeEvents& m) {
  for (auto& event : m.events) queues.publish(std::move(event));
  send_events();
}

void ApiState::send_events() {
  for (const auto& keyed : subscribers) {
    const auto id = keyed.first;
    auto events = busy.contains(id) ? std::vector<NodeEvent>() : queues.take(id);
    if (events.empty())
      continue;
    busy.insert(id);
    self->request(keyed.second, caf::infinite, NodeEvents{std::move(events)})
        .then(
            [this, id] {
              busy.erase(id);
              send_events();
            },
            [this, id](const caf::error&) {
              busy.erase(id);
              remove_subscriber(id);
            });
  }
}

// --- Replicas come and go

void ApiState::replica_started(const ReplicaStarted& m) {
  replica_lost();  // this message may overtake the news of its end
  replica = m.replica;
  in_service = m.in_service;
  self->monitor(replica);
  observe();
}

void ApiState::replica_lost() {
  replica = nullptr;
  in_service = false;
  observing = {};
  pending_bytes = 0;
  for (auto& [token, request] : std::exchange(pending, {}))
    request.promise.deliver(request.may_take_effect ? to_caf_error(AnswerKind::unknown, {})
                                                    : without_replica());
  queues.disconnect();
  send_events();
}

ApiImpl::behavior_type api_behavior(ApiState::Self self, ApiOptions options) {
  auto* s = &self->state;
  s->options = std::move(options);
  self->set_down_handler([s](const caf::down_msg& m) {
    if (s->replica && m.source == s->replica.address())
      return s->replica_lost();
    s->busy.erase(m.source.id());
    s->remove_subscriber(m.source.id());
  });
  self->set_exit_handler([](const caf::exit_msg&) {});
  return {
      // the application
      [s](Propose& m) { return s->propose(m); },
      [s](Query& m) { return s->query(m); },
      [s](const GetStatus& m) { return s->status(m); },
      [s](const Join& m) { return s->administer(admin_call(m)); },
      [s](const AddMember& m) { return s->administer(admin_call(m)); },
      [s](const RemoveMember& m) { return s->administer(admin_call(m)); },
      [s](const ReplaceMember& m) { return s->administer(admin_call(m)); },
      [s](const ChangeAddress& m) { return s->administer(admin_call(m)); },
      [s](const CancelChange& m) { return s->administer(admin_call(m)); },
      [s](const TransferLeadership& m) { return s->administer(admin_call(m)); },
      [s](const AddSubscriber& m) { return s->add_subscriber(m); },
      [s](const RemoveSubscriber& m) {
        if (const auto subscriber = s->subscriber_or_sender(m.subscriber))
          s->remove_subscriber(subscriber.id());
      },
      // the node and its replica
      [s](const ReplicaStarted& m) { s->replica_started(m); },
      [s](const NodeEnded& m) {
        *s->options.stopping = true;
        s->replica_lost();
        s->self->quit(m.reason);
      },
      [s](Answers& m) { s->answered(m); },
      [s](NodeEvents& m) { s->publish(m); },
      // itself
      [s](const RepeatCall& m) { s->call_replica(m); },
  };
}

}  // namespace

ApiActor spawn_api(caf::actor_system& system, CorePlace place, ApiOptions options) {
  return spawn_at(system, place, api_behavior, std::move(options));
}

}  // namespace kiwi
