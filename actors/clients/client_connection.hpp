#pragma once

// One client's connection without its transport: bytes -> commands -> session -> raft actor or reply at once;
// replies leave in the order of the commands. Used by the sockets of the Redis port
// (client_socket.hpp) and by the laboratory's simulated connections.
//
// Bounded on both sides: a connection with too many commands in flight, or too many bytes that the client
// does not take, is full, and its transport should bring no more until ClientTransport::room(). So is one
// that waits for its turn because the replica has enough work (admission.hpp).

#include <caf/all.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "actors/clients/admission.hpp"
#include "actors/clients/client_requests.hpp"
#include "actors/clients/redis_server.hpp"
#include "actors/runtime/byte_queue.hpp"
#include "messages/resp_parser.hpp"
#include "server/session.hpp"

namespace kiwi {

/// What all connections of a server share. IO thread only.
struct RedisShared {
  RedisOptions options;
  std::shared_ptr<ClientRegistry> registry = std::make_shared<ClientRegistry>();
  ClientRequests requests;
  /// Who gives it limits must hand out its turns: ClientConnection::take_turn.
  Admission admission;
  /// Empty between two uses. Lent to who writes replies, so that all use the same memory.
  ByteQueue reply_buffer;

  const ClientLimits& limits() const { return options.environment->config->limits(); }
};

/// What only the replica can answer, and its answer. Same order in both.
using ReplicaQuestion =
    std::variant<StatusRequest, Bootstrap, DigestMarker, DigestRequest, BuildSnapshot, AdminCall>;
using ReplicaAnswer =
    std::variant<StatusPtr, ClusterId, Index, DigestAnswer, SnapshotManifest, AdminAnswer, caf::error>;

/// What a connection needs of the actor it lives in. Calls come from within the connection's own functions.
class ClientTransport {
 public:
  virtual ~ClientTransport() = default;
  /// Milliseconds of one monotonic clock.
  virtual std::uint64_t now_ms() const = 0;
  /// RedisShared::requests has something of this connection: it goes to the replica at the end of the turn,
  /// and before anything that is asked. The answers come back as ClientConnection::answered.
  virtual void submit() = 0;
  /// Calls `done` once, later; never when the actor is gone by then. Use ask_replica below.
  virtual void ask(const ReplicaQuestion& question, std::function<void(const ReplicaAnswer&)> done) = 0;
  virtual std::string render(const caf::error& error) const = 0;
  /// Takes the bytes and says how many of them have left already; ClientConnection::transferred reports the
  /// rest.
  virtual std::size_t write(std::string_view bytes) = 0;
  /// There is room again, or still: reading may go on.
  virtual void room() = 0;
  /// There is no room until the client takes replies. It may be unable to before it has written more.
  virtual void replies_wait() {}
  /// Calls ClientConnection::give_up after this long.
  virtual void give_up_after(std::chrono::milliseconds limit) = 0;
  /// Closes what the client sees; end() follows.
  virtual void hang_up() = 0;
  /// The connection is over.
  virtual void end() = 0;
};

class ClientConnection {
 public:
  /// How long a client may take none of its replies where that costs the node something.
  static constexpr std::chrono::milliseconds kStallLimit{5000};

  /// `transport` must live as long.
  ClientConnection(ClientTransport& transport, std::shared_ptr<RedisShared> shared, ConnectionFacts facts);
  ~ClientConnection();
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  /// Bytes from the client.
  void received(std::string_view bytes);
  /// Takes commands while there is room for their replies.
  void pump();
  /// Admission::next has named it: the commands that it has read go to the replica, or are refused. Returns
  /// about how many bytes of input that was.
  std::uint64_t take_turn(Admission::Verdict verdict);
  /// This many bytes of what write() took have left.
  void transferred(std::uint64_t written);
  /// To one command. pump() writes what is ready: once for all that were answered together.
  void answered(Answer& answer);
  /// The client sends nothing more, and may still listen: all that it sent is done and answered, then this
  /// ends.
  void input_over();
  /// No more reading; the answers on their way get the drain limit.
  void stop();
  void give_up();

  std::uint64_t id() const { return session_.id(); }
  ClientInfo& info() { return session_.info(); }
  bool full() const;
  /// Full of replies that the client has not taken.
  bool replies_wait() const { return !closing_ && unsent() >= shared_->options.max_unsent_bytes; }
  bool waits_for_node() const { return !slots_.empty() || waits_for_turn(); }
  bool waits_for_turn() const { return ticket_ != 0; }
  /// Nothing more is read or taken; ends when everything is written.
  bool closing() const { return closing_; }

 private:
  /// Where a reply goes. Invariant: slots_ holds first_slot_, first_slot_ + 1, ...
  struct Slot {
    bool done = false;
    bool close = false;
    RespVersion version = RespVersion::resp2;
    std::uint16_t key_slot = 0;
    std::uint64_t weight = 0;  // what Admission was charged
    Reply reply;
  };

  /// On what terms commands are taken from the parser.
  enum class Terms { charged, exempt, refused };

  /// Nothing: it waits for its turn now.
  std::optional<Terms> ask_admission(const RedisCommand& first);
  void take_commands();
  void execute(const RedisCommand& command, Terms terms);
  void close_on_http();
  void charge(Slot& slot, const RedisCommand& command);
  void submit();
  template <class Expected, class MakeReply>
  void ask(const ReplicaQuestion& question, std::uint64_t slot, MakeReply make_reply);
  void ask_node(const RedisCommand& command, std::uint64_t slot, RespVersion version, NeedStatus need);
  ProcessFigures process_figures(NeedStatus need) const;
  void make_snapshot(std::uint64_t slot);
  void init_cluster(std::uint64_t slot);
  void fill(std::uint64_t slot, Reply reply, bool close = false);
  void refuse(std::uint64_t slot, AnswerKind kind, const NodeAddress& leader);
  void count_error(const Reply& reply);
  Reply refusal_of(std::uint64_t slot, const caf::error& error);
  /// Writes what is next in order.
  void write_ready();
  void close_when_written();
  void hand_over();
  std::uint64_t unsent() const { return out_.size() + with_transport_; }
  bool has_enough_in_flight() const;
  void note_reply_size(std::uint64_t bytes);

  ClientTransport& transport_;
  std::shared_ptr<RedisShared> shared_;
  Session session_;
  RespParser parser_;

  std::deque<Slot> slots_;
  std::uint64_t first_slot_ = 0;
  ByteQueue out_;                              // replies that the transport does not have yet
  std::uint64_t with_transport_ = 0;           // given to it, not yet taken by the socket
  std::uint64_t reply_estimate_ = 512 * 1024;  // of large replies, decaying: bounds what is asked for at once
  std::uint64_t read_us_ = 0;                  // when the bytes came that are looked at; 0: not measured
  std::optional<RedisCommand> next_;           // taken from the parser, and not admitted yet
  std::uint64_t weight_ = 0;                   // of all slots that are not done
  Admission::Ticket ticket_ = 0;               // while it waits for its turn
  std::optional<Terms> turn_;                  // within take_turn()
  bool requests_made_ = false;                 // since the last submit()
  bool pumping_ = false;
  bool input_over_ = false;
  bool closing_ = false;
  bool last_written_ = false;
};

/// ClientTransport::ask for an actor that can send requests.
template <class Self>
void ask_replica(Self* self, const ReplicaActor& replica, const ReplicaQuestion& question,
                 std::function<void(const ReplicaAnswer&)> done) {
  auto failed = [done](const caf::error& e) { done(ReplicaAnswer(e)); };
  auto ask = [&](const auto& message, auto answer) {
    using Expected = decltype(answer);
    self->request(replica, caf::infinite, message)
        .then([done](const Expected& a) { done(ReplicaAnswer(a)); }, failed);
  };
  if (auto* status = std::get_if<StatusRequest>(&question))
    ask(*status, StatusPtr());
  else if (auto* init = std::get_if<Bootstrap>(&question))
    ask(*init, ClusterId());
  else if (auto* marker = std::get_if<DigestMarker>(&question))
    ask(*marker, Index());
  else if (auto* digest = std::get_if<DigestRequest>(&question))
    ask(*digest, DigestAnswer());
  else if (auto* admin = std::get_if<AdminCall>(&question))
    ask(*admin, AdminAnswer());
  else
    ask(std::get<BuildSnapshot>(question), SnapshotManifest());
}

}  // namespace kiwi
