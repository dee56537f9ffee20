#include "actors/clients/redis_server.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <exception>
#include <span>
#include <unordered_map>
#include <utility>

#include "actors/clients/client_socket.hpp"
#include "actors/net/poll_set.hpp"
#include "actors/runtime/io_thread.hpp"
#include "messages/assert.hpp"
#include "server/refusal.hpp"

namespace kiwi {

namespace {
using namespace std::chrono_literals;

constexpr std::uint64_t kDoor = 0;  // no client has this id
constexpr int kAcceptAtOnce = 64;
constexpr auto kAcceptPause = 100ms;  // when there is no descriptor left
// What one turn reads must be done before the next heartbeat can be.
constexpr std::size_t kTurnBytes = 1 << 20;
// Behind answers, as long as somebody asks again.
constexpr int kLooks = 6;
// About so much input of all connections waits for admission here; the rest stays in their sockets.
constexpr std::size_t kWaitingBytes = 64 << 20;
// Sockets of one look, where each may bring ClientSocket::kMostBytes: twice kTurnBytes.
constexpr std::size_t kLongReads = 32;
// Answers make room, and admit the next ones. This is for when none come.
constexpr auto kQueueCheck = 20ms;

/// Answers are on their way, or a client does not take them: it has had its time.
struct GiveUpClient {
  std::uint64_t client = 0;
};

/// Somebody waits for admission.
struct CheckQueue {
  bool at_once = false;  // a turn was too short for all that may go
};

using ServerImpl = ClientPort::extend<caf::reacts_to<GiveUpClient>, caf::reacts_to<caf::open_atom>,
                                      caf::reacts_to<caf::close_atom>, caf::reacts_to<CheckQueue>>;

}  // namespace
}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::GiveUpClient)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::CheckQueue)

namespace kiwi {

namespace {

/// A *turn* is what the actor does between two looks at its mailbox or its sockets: what clients asked for in
/// it goes to the replica in one message when it ends.
struct ServerState : ClientHost {
  using Self = ServerImpl::stateful_pointer<ServerState>;
  static constexpr const char* name = "redis-server";

  explicit ServerState(Self actor) : self(actor) {}

  void start(std::shared_ptr<RedisShared> with, OwnedSocket listening) {
    shared = std::move(with);
    shared->admission = Admission(shared->options.admission);
    door = std::move(listening);
    sockets.start(self->system(), [this] { look(); });
    const bool open = sockets.add(door.fd(), kDoor, ClientSocket::kReading);
    KIWI_ASSERT(open, "a new epoll set takes a listening socket");
  }

  // --- Turns

  void look() {
    begin_turn();
    read_before = shared->registry->totals().input_bytes;
    admitted_bytes = 0;
    read_sockets(kTurnBytes);
    end_turn();
  }

  /// Since the IO loop looked at other sockets, too.
  std::size_t may_read() const {
    const auto read = shared->registry->totals().input_bytes - read_before;
    return read < kTurnBytes ? kTurnBytes - read : 0;
  }

  /// `most`: bytes of all clients together. False: nobody had anything.
  bool read_sockets(std::size_t most) {
    // Behind others that wait, a pipeline is only stored now, and what is read is the size of its turn.
    const auto waiting = shared->admission.waiting();
    const auto events = sockets.look(waiting > 0 ? kLongReads : PollSet::kAtOnce);
    const auto each = std::span(buffer).first(waiting > 0 ? ClientSocket::part_of(kWaitingBytes, waiting)
                                                          : ClientSocket::part_of(most, events.size()));
    for (const auto& event : events) {
      if (event.data.u64 == kDoor)
        accept_clients();
      else
        with_client(event.data.u64, [&](ClientSocket& c) { c.ready(event.events, each); });
    }
    return !events.empty();
  }

  void answered(Answers& m) {
    begin_turn();
    for (auto& answer : m.answers) {
      with_client(answer.client, [&](ClientSocket& c) { c.connection().answered(answer); });
      if (to_pump.empty() || to_pump.back() != answer.client)
        to_pump.push_back(answer.client);
    }
    for (const auto client : to_pump) with_client(client, [](ClientSocket& c) { c.connection().pump(); });
    to_pump.clear();
    if (m.sent_us != 0 && shared->options.stages)
      shared->options.stages->record_since(Stage::reply, m.sent_us);
    // Who has its answer asks again, and the replica waits for that, so that they all go together.
    for (int i = 0; i < kLooks && may_read() > 0 && read_sockets(may_read()); ++i) {
    }
    follows_up = !m.answers.empty();
    end_turn();
  }

  void give_up(std::uint64_t client) {
    begin_turn();
    with_client(client, [](ClientSocket& c) { c.connection().give_up(); });
    end_turn();
  }

  void stop() {
    if (std::exchange(stopping, true))
      return;
    begin_turn();
    door = {};
    std::vector<std::uint64_t> all;
    for (const auto& [client, unused] : shared->registry->all()) all.push_back(client);
    for (const auto client : all) with_client(client, [](ClientSocket& c) { c.connection().stop(); });
    end_turn();
  }

  void begin_turn() {
    const auto now = self->clock().now().time_since_epoch();
    turn_ms = static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  }

  void end_turn() {
    admit();
    submit();
    for (const auto client : gone) clients.erase(client);
    gone.clear();
    // A turn of the sockets is none of the actor's own: it cannot quit there.
    if (stopping && clients.empty())
      self->send(self, caf::close_atom_v);
  }

  void admit() {
    auto& admission = shared->admission;
    while (admitted_bytes < kTurnBytes) {
      const auto next = admission.next(turn_ms);
      if (!next)
        break;
      with_client(next->client,
                  [&](ClientSocket& c) { admitted_bytes += c.connection().take_turn(next->verdict); });
    }
    if (admission.waiting() == 0)
      return;
    // Also without a delay it comes by the clock's thread, so the IO loop looks at other sockets first.
    const bool at_once = admitted_bytes >= kTurnBytes;
    if (!std::exchange(at_once ? going_on : check_scheduled, true))
      self->delayed_send(self, at_once ? 0ms : kQueueCheck, CheckQueue{at_once});
  }

  void check_queue(const CheckQueue& m) {
    begin_turn();
    (m.at_once ? going_on : check_scheduled) = false;
    admitted_bytes = 0;
    end_turn();
  }

  void submit() {
    auto& requests = shared->requests;
    if (!std::exchange(follows_up, false) && requests.empty())
      return;
    const auto now_us = shared->options.stages && !requests.empty() ? shared->options.stages->now() : 0;
    self->send(shared->options.replica,
               Submit{caf::actor_cast<ClientPort>(self), requests.take(), now_us, true});
  }

  /// A client that cannot go on, for want of memory say, harms no other one.
  template <class Do>
  void with_client(std::uint64_t client, Do&& what) {
    const auto found = clients.find(client);
    if (found == clients.end() || found->second->ended())
      return;
    try {
      what(*found->second);
    } catch (const std::exception& e) {
      if (shared->options.log)
        shared->options.log->error("event=client_failed client={} cause=\"{}\"", client, e.what());
      found->second->end();
    }
  }

  // --- Clients that come

  void accept_clients() {
    for (int i = 0; i < kAcceptAtOnce && door; ++i) {
      OwnedSocket socket(::accept4(door.fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
      if (socket) {
        try_welcome(std::move(socket));
      } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        // They wait in the kernel meanwhile.
        sockets.change(door.fd(), kDoor, 0);
        self->delayed_send(self, kAcceptPause, caf::open_atom_v);
        return;
      } else if (errno != ECONNABORTED && errno != EINTR) {
        return;
      }
    }
  }

  void try_welcome(OwnedSocket socket) {
    try {
      welcome(std::move(socket));
    } catch (const std::exception& e) {
      if (shared->options.log)
        shared->options.log->error("event=client_not_accepted cause=\"{}\"", e.what());
    }
  }

  void open_again() {
    if (door)
      sockets.change(door.fd(), kDoor, ClientSocket::kReading);
  }

  void welcome(OwnedSocket socket) {
    if (clients.size() >= shared->options.max_clients) {
      ++shared->registry->totals().rejected_connections;
      std::string text;
      write_reply(too_many_clients(), RespVersion::resp2, text);
      send_now(socket.fd(), text);
      return;
    }
    const int on = 1;
    ::setsockopt(socket.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    auto client = std::make_unique<ClientSocket>(*this, std::move(socket), shared);
    const auto id = client->connection().id();
    if (sockets.add(client->fd(), id, ClientSocket::kReading))
      clients.emplace(id, std::move(client));
  }

  // --- ClientHost
  std::uint64_t now_ms() const override { return turn_ms; }
  void wait_for(int fd, std::uint64_t client, std::uint32_t events) override {
    sockets.change(fd, client, events);
  }
  void ask(std::uint64_t client, const ReplicaQuestion& question,
           std::function<void(const ReplicaAnswer&)> done) override {
    submit();  // what was sent before is asked before
    ask_replica(self, shared->options.replica, question,
                [this, client, done = std::move(done)](const ReplicaAnswer& answer) {
                  begin_turn();
                  with_client(client, [&](ClientSocket&) { done(answer); });
                  end_turn();
                });
  }
  std::string render(const caf::error& error) const override { return self->system().render(error); }
  void give_up_after(std::uint64_t client, std::chrono::milliseconds limit) override {
    self->delayed_send(self, limit, GiveUpClient{client});
  }
  void ended(std::uint64_t client) override { gone.push_back(client); }

  Self self;
  std::shared_ptr<RedisShared> shared;
  PollSet sockets;
  OwnedSocket door;
  std::unordered_map<std::uint64_t, std::unique_ptr<ClientSocket>> clients;  // by id; never iterated
  std::vector<std::uint64_t> gone;                                           // go at the end of the turn
  std::vector<std::uint64_t> to_pump;
  std::uint64_t turn_ms = 0;
  std::uint64_t read_before = 0;     // bytes of all clients, before the last look
  std::uint64_t admitted_bytes = 0;  // taken from the queue since the IO loop looked at other sockets
  bool check_scheduled = false;      // a CheckQueue is on its way
  bool going_on = false;             // one with `at_once` is
  bool follows_up = false;           // the replica waits for the next Submit
  bool stopping = false;
  std::vector<char> buffer = std::vector<char>(ClientSocket::kMostBytes);  // of whoever is read
};

ServerImpl::behavior_type redis_server(ServerState::Self self, std::shared_ptr<RedisShared> shared,
                                       const std::shared_ptr<OwnedSocket>& listening) {
  auto* state = &self->state;
  state->start(std::move(shared), std::move(*listening));
  self->set_exit_handler([state](const caf::exit_msg&) { state->stop(); });
  return {
      [state](Answers& m) { state->answered(m); },
      [state](const GiveUpClient& m) { state->give_up(m.client); },
      [state](caf::open_atom) { state->open_again(); },
      [state](const CheckQueue& m) { state->check_queue(m); },
      [self](caf::close_atom) { self->quit(); },
  };
}

}  // namespace

tl::expected<RedisServer, std::string> spawn_redis_server(caf::actor_system& system, RedisOptions options) {
  auto listening = listen_on(options.bind_address, options.port);
  if (!listening)
    return tl::unexpected("cannot listen on " + options.bind_address + ":" + std::to_string(options.port) +
                          ": " + listening.error());
  options.port = listening->port;
  auto log = options.log;
  auto where = options.bind_address + ":" + std::to_string(options.port);
  auto shared = std::make_shared<RedisShared>();
  shared->options = std::move(options);
  auto port = listening->port;
  auto actor = spawn_at(system, CorePlace::io_thread, redis_server, std::move(shared),
                        std::make_shared<OwnedSocket>(std::move(listening->socket)));
  if (log)
    log->info("event=redis_listening address={}", where);
  return RedisServer{caf::actor_cast<caf::actor>(actor), port};
}

}  // namespace kiwi
