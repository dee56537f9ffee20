#pragma once

// A member of a Kiwi cluster inside the application's own actor_system. kiwi-node is a program around the
// same class, and both kinds mix in one cluster. Link kiwi::kiwi.
//
//   caf::actor_system_config config;
//   config.load<caf::io::middleman>();             // for a node with an address
//   kiwi::register_errors(config);
//   caf::actor_system system(config);
//   kiwi::NodeOptions options;
//   options.dir = "data";
//   options.bootstrap = true;
//   auto node = kiwi::Node::open(system, options);
//   if (!node) ...                                 // system.render(node.error()) says why
//   auto response = node->call(kiwi::Propose{*kiwi::make_command({"SET", "k", "v"})});
//
// Proposals and queries. Any member takes them. It sends a proposal to the leader, and again to each new one,
// until it has applied it itself; the state machine executes it once. The requests of one sender take effect
// in the order sent, except stale queries. The machine's own "no" is a reply (Reply::is_error), and so is its
// refusal of a payload that it cannot decode, which has index 0 and never reaches the log.
//
// A proposal ends as AnswerKind::unknown if no leader commits it within request_timeout_ms, if the node
// stops, or if a snapshot takes the place of its entry. It then takes effect once or not at all; to send it
// again is a new proposal. Every other error says that nothing was done (kiwi/errors.hpp).
//
// That needs feature level 3 and a state machine with sessions, which the Redis machine and every simple
// state machine have. Otherwise a follower answers AnswerKind::not_leader, and nothing is sent again.
//
// Limits. A payload has at most kMaxRequestBytes, less 33 bytes. With 64 MiB or 100,000 requests unanswered,
// more are AnswerKind::overloaded.
//
// Failures. After a full disk or damaged data the node reopens its data by itself, and answers
// AnswerKind::out_of_service meanwhile. Any other failure of the disk ends the node, never the process.
//
// Threads. Raft runs on the application's scheduler, the ports on CAF's IO thread; the log, the state machine
// and snapshots have threads of their own. Scheduler workers that block for longer than election_timeout_ms
// cost the leadership. open(), call(), wait_until_ready(), stop() and the destructor block: call them from
// main() or a detached actor, not from a scheduled one. All but moving and destroying a Node may be done by
// several threads at once. set("scheduler.policy", caf::atom("sharing")) keeps idle workers from polling.

#include <atomic>
#include <caf/all.hpp>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "kiwi/cluster.hpp"
#include "kiwi/errors.hpp"
#include "kiwi/events.hpp"
#include "kiwi/node_options.hpp"
#include "kiwi/types/limits.hpp"
#include "kiwi/types/requests.hpp"

namespace kiwi {

/// What a node can be asked, by actors of the same process. Every request is answered, so caf::infinite is a
/// safe timeout.
using NodeApi = caf::typed_actor<
    // The state machine (kiwi/types/requests.hpp).
    caf::replies_to<Propose>::with<ClientResponse>, caf::replies_to<Query>::with<ClientResponse>,
    // The cluster (kiwi/cluster.hpp).
    caf::replies_to<GetStatus>::with<NodeSummary>, caf::replies_to<Join>::with<Accepted>,
    caf::replies_to<AddMember>::with<Accepted>, caf::replies_to<RemoveMember>::with<Accepted>,
    caf::replies_to<ReplaceMember>::with<Accepted>, caf::replies_to<ChangeAddress>::with<Accepted>,
    caf::replies_to<CancelChange>::with<Accepted>, caf::replies_to<TransferLeadership>::with<Accepted>,
    // Subscriptions (kiwi/events.hpp).
    caf::reacts_to<AddSubscriber>, caf::reacts_to<RemoveSubscriber>>;

class HttpPort;
class NodeTls;

/// Owns a running node: its actors, ports and data directory. Must end before the actor_system.
class Node {
 public:
  /// Opens the data directory and the ports. Errors, with a text that says what is wrong:
  /// caf::sec::invalid_argument (an option), caf::sec::cannot_open_port, and StorageKind: mismatch (the
  /// options contradict the directory), corruption, io, no_space.
  static caf::expected<Node> open(caf::actor_system& system, NodeOptions options);

  Node(Node&&) noexcept = default;
  Node& operator=(Node&& other) noexcept;
  /// Calls stop().
  ~Node() { stop(); }

  /// What to send requests to; it may be copied anywhere. It ends with the node, and with the same reason:
  /// monitor it to hear of an end that nobody asked for. It ignores exit messages, also those of a link;
  /// never send it exit_reason::kill, which no actor can ignore.
  const NodeApi& actor() const { return api_; }

  /// Sends a request to actor() and waits for the answer: a caf::expected of the response, or a caf::error
  /// for a request without one. The sender is gone afterwards, so AddSubscriber must name its subscriber.
  template <class Request>
  auto call(Request request) const;

  /// True once this node leads and serves, or follows a leader and has caught up. False: not within `limit`,
  /// or the node has ended.
  bool wait_until_ready(std::chrono::milliseconds limit) const;
  bool running() const;
  /// What an own state machine lacks to keep the log bounded and to catch up any member. It is logged too.
  const std::vector<std::string>& machine_limitations() const { return machine_limitations_; }

  /// Reads the files of NodeOptions::tls again, for new connections; blocks. Without TLS it does nothing.
  /// After an error, caf::sec::invalid_argument with the cause, the old certificates stay in use.
  caf::error reload_certificates() const;

  /// Begins a graceful shutdown, and returns at once: a leader transfers leadership, the ports close, what
  /// waits is answered, the state is flushed.
  void begin_stop() const;
  /// The same, and returns when all threads and files are closed, so that the directory can be opened again.
  /// No error: the node stopped because it was told to. Otherwise why it ended. May be called twice.
  caf::error stop() const;

 private:
  friend struct NodeParts;
  Node() = default;

  caf::actor owner_;
  NodeApi api_;
  std::vector<std::string> machine_limitations_;
  std::shared_ptr<NodeTls> tls_;
  std::shared_ptr<HttpPort> http_;
  std::shared_future<caf::error> ended_;
  std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>();
};

template <class Request>
auto Node::call(Request request) const {
  using Responses = caf::response_type_t<NodeApi::signatures, Request>;
  using Response = caf::detail::tl_head_t<Responses>;
  const caf::scoped_actor self{api_->home_system()};
  auto answer = self->request(api_, caf::infinite, std::move(request));
  if constexpr (std::is_same_v<Request, AddSubscriber> || std::is_same_v<Request, RemoveSubscriber>) {
    caf::error failure;
    answer.receive([] {}, [&](caf::error& error) { failure = std::move(error); });
    return failure;
  } else {
    caf::expected<Response> result{Response{}};
    answer.receive([&](Response& response) { result = std::move(response); },
                   [&](caf::error& error) { result = std::move(error); });
    return result;
  }
}

}  // namespace kiwi
