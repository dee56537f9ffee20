#pragma once

// One client's connection without its transport: bytes -> commands -> session -> raft actor or reply at once;
// replies leave in the order of the commands. Used by the sockets of the Redis port
// (client_socket.hpp) and by the laboratory's simulated connections.
//
// Bounded on both sides: a connection with too many commands in flight, or too many bytes that the client
// does not take, is full, and its transport should bring no more until ClientTransport::room(). So is one
// that waits for its turn because the replica has enough work (admission.hpp), and one that is
// *held*: what its next command means or may do depends on the reply to its last.

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <deque>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "actors/clients/admission.hpp"
#include "actors/clients/client_requests.hpp"
#include "actors/clients/command_reader.hpp"
#include "actors/clients/connection_group.hpp"
#include "actors/clients/redis_server.hpp"
#include "actors/runtime/byte_queue.hpp"
#include "messages/tracer.hpp"
#include "server/session.hpp"

namespace kiwi {

/// What all connections of one ClientPort share. IO thread only.
struct RedisShared {
  RedisOptions options;
  std::shared_ptr<ClientRegistry> registry = std::make_shared<ClientRegistry>();
  ClientRequests requests;
  /// Who gives it limits must hand out its turns: ClientConnection::take_turn.
  Admission admission;
  /// Empty between two uses. Lent to who writes replies, so that all use the same memory.
  ByteQueue reply_buffer;
  ConnectionGroup group{*this};
  /// Messages and replies that subscribers have not taken.
  std::uint64_t subscriber_output_bytes = 0;

  const ClientLimits& limits() const { return options.environment->config->limits(); }
  /// Of options.stages; 0 without.
  std::uint64_t now_us() const { return options.stages ? options.stages->now() : 0; }
};

struct NextExportPart {
  ExporterActor exporter;
};

/// What only the replica or an exporter can answer, and its answer. Same order in both.
using ReplicaQuestion = std::variant<StatusRequest, Bootstrap, DigestMarker, DigestRequest, BuildSnapshot,
                                     AdminCall, NextExportPart>;
using ReplicaAnswer = std::variant<StatusPtr, ClusterId, Index, DigestAnswer, SnapshotManifest, AdminAnswer,
                                   ExportPart, caf::error>;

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
  /// The connection is blocked: it must hear of ClientConnection::peer_closed though nothing is read.
  virtual void watch_for_close() {}
  /// Calls ClientConnection::give_up after this long.
  virtual void give_up_after(std::chrono::milliseconds limit) = 0;
  /// Closes what the client sees; end() follows.
  virtual void hang_up() = 0;
  /// The connection is over. Whatever ends a transport calls ClientConnection::leave.
  virtual void end() = 0;
};

class ClientConnection {
 public:
  /// How long a client may take none of its replies where that costs the node something.
  static constexpr std::chrono::milliseconds kStallLimit{5000};
  /// The same for an export, whose client waits for a disk and has much to lose. Redis' repl-timeout.
  static constexpr std::chrono::milliseconds kExportStallLimit{60'000};
  /// ClientCommand::slot of a request whose answer nobody waits for.
  static constexpr std::uint64_t kNoSlot = ~std::uint64_t{0};

  /// `transport` must live as long.
  ClientConnection(ClientTransport& transport, std::shared_ptr<RedisShared> shared, ConnectionFacts facts);
  ~ClientConnection();
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  /// Bytes from the client.
  void received(std::string_view bytes);
  /// received() in two steps, for an authenticated client. The first touches only this connection's parser.
  void parse(std::string_view bytes);
  void parsed(std::size_t bytes);
  /// Takes commands while there is room for their replies.
  void pump();
  /// Admission::next has named it: the commands that it has read go to the replica, or are refused. Returns
  /// about how many bytes of input that was.
  std::uint64_t take_turn(Admission::Verdict verdict);
  /// This many bytes of what write() took have left.
  void transferred(std::uint64_t written);
  /// To one command. pump() writes what is ready: once for all that were answered together.
  /// `now_us`: RedisShared::now_us(), read once for all of them; 0: it is read when it is needed.
  void answered(Answer& answer, std::uint64_t now_us = 0);
  /// The client sends nothing more, and may still listen: all that it sent is done and answered, then this
  /// ends.
  void input_over();
  /// No more reading; the answers on their way get the drain limit.
  void stop();
  void give_up();
  /// It cannot go on after this exception.
  void fail(const std::exception& cause);
  /// The transport has ended: it waits for, watches and hears nothing any more. May add to
  /// RedisShared::requests.
  void leave();
  /// The client sends nothing more. If it is blocked, it is taken for gone, as Redis takes it.
  void peer_closed();

  // --- For its ConnectionGroup, which calls pump() afterwards
  /// Its turn has come for one of the keys that it is blocked on.
  void attempt(std::size_t key);
  /// Ends the wait with this reply, or by closing, unless an attempt in flight succeeds. False: it does not
  /// wait.
  bool unblock(std::optional<Reply> reply);
  /// False: it has too much output already.
  bool deliver(const Reply& message);
  void counted(const Deliveries::Count& count);
  /// The users have changed: it closes if it may not stay.
  void review_login();
  void resume() { info().paused = false; }

  std::uint64_t id() const { return session_.id(); }
  ClientInfo& info() { return session_.info(); }
  bool full() const;
  /// Full of replies that the client has not taken.
  bool replies_wait() const { return !closing_ && authenticated() && has_enough_unsent(); }
  bool authenticated() const { return session_.authenticated(); }
  bool waits_for_node() const {
    return !slots_.empty() || waits_for_turn() || session_.info().paused || session_.info().subscribed() ||
           session_.info().monitor;
  }
  /// It is blocked, and nothing has ended the wait yet.
  bool waits_for_keys() const { return blocked_ != nullptr && !blocked_->ending; }
  bool waits_for_turn() const { return ticket_ != 0; }
  /// Nothing more is read or taken; ends when everything is written.
  bool closing() const { return closing_; }
  std::chrono::milliseconds stall_limit() const { return exporting_ ? kExportStallLimit : kStallLimit; }

 private:
  /// Where a reply goes. Invariant: slots_ holds first_slot_, first_slot_ + 1, ...
  struct Slot {
    bool done = false;
    bool close = false;
    bool silent = false;  // its reply is not written
    RespVersion version = RespVersion::resp2;
    Disposition disposition = Disposition::rejected;
    bool monitored = false;  // the monitors have yet to hear of it
    bool traced = false;
    std::uint8_t database = 0;
    std::uint16_t key_slot = 0;
    std::uint32_t provisional_login = 0;  // that its answer may confirm: Login::provisional()
    std::uint64_t weight = 0;             // what Admission was charged
    const CommandSpec* spec = nullptr;    // null: no known command of the client
    std::uint64_t began_us = 0;
    RedisCommand command;  // for the slow log and the monitors; empty: see CallDetail
    Reply reply;
  };

  /// What the statistics need of the few commands that are not plain.
  struct CallDetail {
    // In the place of Slot::command:
    std::vector<std::string> abbreviated;
    std::vector<std::string> monitored;
    // Of an EXEC:
    std::vector<QueuedCommand> queued;
    std::vector<Bytes> requests;
    std::vector<LocalCommand> local;
    std::shared_ptr<const ScriptCalls> scripts;
  };

  struct OpenTrace {
    Span root;
    std::uint64_t ready_us = 0;  // when its slot was filled
  };

  /// On what terms commands are taken from the parser.
  enum class Terms { charged, exempt, refused };

  struct Blocked {
    BlockingCommand command;
    CommandMode mode = CommandMode::write;
    std::uint64_t slot = 0;
    Waiters::Ticket ticket = 0;
    bool ending = false;
    std::optional<Reply> last_reply = {};  // see unblock()
    std::uint64_t idle_since_us = 0;       // 0: an attempt is in flight
  };

  /// Stays after the last part, until the connection has closed.
  struct Exporting {
    std::unique_ptr<Export> job;  // null: no part will come
    std::uint64_t slot = 0;
    bool asked = false;  // for the next part
    bool begun = false;  // a part has come
  };

  /// The reply to an EXEC, while some of its elements are missing.
  struct Assembly {
    Reply reply;
    std::size_t missing = 0;
    std::uint64_t bytes = 0;  // of those that have come since
  };
  /// One of these elements.
  struct Part {
    std::uint64_t slot = 0;
    std::size_t position = 0;
  };

  /// One command of up to this weight, with none before or behind it, waits for no turn: a health check, an
  /// operator, a client that does not pipeline. The limit of clients bounds these.
  static constexpr std::uint64_t kExemptWeight = 4 << 10;
  static std::uint64_t admission_weight(const RedisCommand& command);

  /// Nothing: it waits for its turn now.
  std::optional<Terms> ask_admission(const RedisCommand& first);
  /// True: the command waits for the end of CLIENT PAUSE now.
  bool pauses_at(const RedisCommand& command);
  void take_commands();
  std::uint64_t add_slot(bool silent);
  /// Null: it is written, or given up.
  Slot* find_slot(std::uint64_t slot);
  /// No command is taken until this slot is done.
  void hold_until(std::uint64_t slot) { held_by_ = slot; }
  /// False: it is refused, and the slot is done.
  bool send(std::uint64_t slot, const RedisCommand& request, const SubmitCommand& route, Terms terms);
  void charge(Slot& slot, const RedisCommand& command);
  void release(Slot& slot);
  void submit();
  void log_failure(const std::exception& cause) const;

  // --- connection_steps.cpp
  void take_step(std::uint64_t slot, const RedisCommand& command, Step& step, Terms terms);
  /// These two say whether the step was one of theirs.
  bool take_request_step(std::uint64_t slot, const RedisCommand& command, Step& step, Terms terms);
  bool take_control_step(std::uint64_t slot, Step& step);
  void take_node_step(std::uint64_t slot, const RedisCommand& command, const Step& step);
  /// Sends the request, and calls `then` in the place of answering, unless the answer is an error.
  void send_then(std::uint64_t slot, const RedisCommand& request, const SubmitCommand& route, Terms terms,
                 std::function<void(const Answer&)> then);
  void shut_down(std::uint64_t slot);
  void close_on_http();
  template <class Expected, class MakeReply>
  void ask(const ReplicaQuestion& question, std::uint64_t slot, MakeReply make_reply);
  void ask_node(const RedisCommand& command, std::uint64_t slot, RespVersion version, NeedStatus need);
  ProcessFigures process_figures(NeedStatus need) const;
  void make_snapshot(std::uint64_t slot);
  void init_cluster(std::uint64_t slot);

  // --- connection_acl.cpp
  void await_users(std::uint64_t slot, const RedisCommand& command, Terms terms);
  void resume_command(std::uint64_t slot, const RedisCommand& command, Terms terms);
  /// A node step that the leader may do for this node, without knowing the user.
  bool may_be_forwarded(const Step& step) const;
  /// Takes such a step only if a read barrier succeeds, and the user may still run the command.
  void check_and_forward(std::uint64_t slot, const RedisCommand& command, const Step& step, Terms terms);
  /// Takes from an answer what it says about the user, and leaves the reply.
  void note_access(const Slot& slot, Answer& answer);

  // --- connection_exec.cpp
  void exec(std::uint64_t slot, ExecTransaction step, Terms terms);
  /// `replies`: those of the state machine, from the entry at `index`.
  void complete_exec(std::uint64_t slot, Reply replies, const ExecSequel& sequel, Index index);
  void fill_part(Part part, Reply reply);
  void count_receivers(std::uint64_t slot, const Publication& publication, Index index);
  void end_watcher(const std::string& watcher);

  // --- connection_blocking.cpp
  void block(std::uint64_t slot, Block step, Terms terms);
  void attempt_answered(Answer& answer);
  /// As unblock() was told. Requires that no attempt is in flight.
  void end_wait();
  void end_blocking(Reply reply);

  // --- connection_export.cpp
  void send_rdb(std::uint64_t slot, const RedisCommand& command, SendRdb step, Terms terms);
  void begin_export(std::uint64_t slot, SendRdb step);
  /// Asks for the next part if there is room for it.
  void continue_export();
  void take_export_part(const ExportPart& part);
  /// `failure`: empty after the last part.
  void end_export(std::string_view failure);

  // --- connection_pubsub.cpp
  void subscribe(std::uint64_t slot, Subscribe step, Terms terms);
  void confirm(std::uint64_t slot, const Confirm& step);
  void push(std::uint64_t before_slot, const Reply& reply);
  /// Those that come before the first slot.
  void write_pushes();
  void note_output();

  // --- connection_instruments.cpp
  /// Right after Session::handle().
  void begin_call(Slot& slot);
  void keep_arguments(std::uint64_t slot, RedisCommand command);
  /// Its reply is being written, or never will be.
  void finish_call(Slot& slot, std::uint64_t number, std::uint64_t now_us);
  /// The connection has ended. What is in flight may take effect, so it counts as run.
  void finish_remaining_calls();
  void finish_queued_calls(const Slot& slot, const CallDetail& detail, std::uint64_t us);
  void count_script_calls(const ScriptCalls& calls);
  void count_error(std::string_view text, std::uint64_t times = 1);
  void show_call(Slot& slot, const CallDetail* detail);
  void show_script_calls(const CallDetail& detail, std::size_t request);
  /// Monitors hear of a blocking command when it blocks.
  void show_blocked_call();
  /// The blocked command has something to do again.
  void discount_blocked_time();

  // --- connection_tracing.cpp
  /// Right after begin_call().
  void begin_trace(std::uint64_t slot, std::uint64_t parsed_us);
  /// Its request was added last.
  void trace_request(std::uint64_t slot);
  void trace_reply(std::uint64_t slot, const Reply& reply);
  void end_traces(std::uint64_t before_slot);

  // --- Replies
  void fill(std::uint64_t slot, Reply reply, bool close = false);
  /// The answer is the reply of its slot, or says why there is none.
  void pass_on(Answer& answer);
  /// Marks the command as rejected, unless its outcome is unknown.
  Reply refusal_at(std::uint64_t slot, AnswerKind kind, const NodeAddress& leader);
  /// Writes what is next in order.
  void write_ready();
  void close_when_written();
  void hand_over();
  std::uint64_t unsent() const { return out_.size() + with_transport_; }
  bool has_enough_in_flight() const;
  bool has_enough_unsent() const {
    return unsent() >= std::min(shared_->options.max_unsent_bytes, reply_budget_);
  }
  void note_reply_size(std::uint64_t bytes);

  ClientTransport& transport_;
  std::shared_ptr<RedisShared> shared_;
  Instruments& instruments_;
  Tracer* tracer_;  // null: nothing is traced
  Session session_;
  CommandReader parser_;

  std::deque<Slot> slots_;
  std::uint64_t first_slot_ = 0;
  std::uint64_t held_by_ = kNoSlot;
  std::unique_ptr<Blocked> blocked_;
  std::unique_ptr<Exporting> exporting_;
  // What few slots have, by slot:
  std::map<std::uint64_t, std::function<void(Answer&)>> sequels_;  // take its answer
  std::map<std::uint64_t, Assembly> assemblies_;
  std::map<std::uint64_t, CallDetail> details_;
  std::map<std::uint64_t, OpenTrace> traces_;
  std::map<std::uint64_t, Part> parts_;          // its reply goes there
  std::map<std::uint64_t, std::string> pushes_;  // written before its reply; the next slot may have some, too
  std::uint64_t push_bytes_ = 0;
  std::uint64_t counted_output_ = 0;  // its share of RedisShared::subscriber_output_bytes

  ByteQueue out_;                              // replies that the transport does not have yet
  std::uint64_t with_transport_ = 0;           // given to it, not yet taken by the socket
  std::uint64_t reply_estimate_ = 512 * 1024;  // of large replies, decaying: bounds what is asked for at once
  std::uint64_t reply_budget_;                 // changes only in pump(), which tells the transport
  std::uint64_t read_us_ = 0;                  // when the bytes came that are looked at; 0: not measured
  std::uint64_t began_us_ = 0;                 // for the commands that are taken now
  std::uint64_t answered_us_ = 0;              // for the replies that are written now; 0: ask the clock
  std::optional<RedisCommand> next_;           // taken from the parser, and not admitted yet
  std::uint64_t weight_ = 0;                   // of all slots that are not done
  Admission::Ticket ticket_ = 0;               // while it waits for its turn
  std::optional<Terms> turn_;                  // within take_turn()
  bool requests_made_ = false;                 // since the last submit()
  bool review_due_ = false;                    // review_login() waits for answers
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
  auto ask_of = [&](const auto& actor, const auto& message, auto answer) {
    using Expected = decltype(answer);
    self->request(actor, caf::infinite, message)
        .then([done](const Expected& a) { done(ReplicaAnswer(a)); }, failed);
  };
  auto ask = [&](const auto& message, auto answer) { ask_of(replica, message, answer); };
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
  else if (auto* next = std::get_if<NextExportPart>(&question))
    ask_of(next->exporter, caf::get_atom::value, ExportPart());
  else
    ask(std::get<BuildSnapshot>(question), SnapshotManifest());
}

}  // namespace kiwi
