#pragma once

// The state of one client connection, as a value without IO: a parsed command goes in, what to do with it
// comes out. Neither sockets nor actors are known here.
//
// Owner: the connection's actor. Not thread-safe; all sessions of a registry live on one thread.
//
// How a connection uses it, for each command in the order they came (rule 13):
//
//   step = session.handle(command, now_ms);
//   version = session.version();     // remember it with the reply's slot: a later HELLO must not change how
//                                    // an earlier reply is written
//   ReplyNow        -> the reply is ready; close once it is written if `close`
//   SubmitCommand   -> encode the command, send it to the raft actor; the answer is its reply or refusal()
//   NeedStatus      -> ask the raft actor for its NodeStatus, then session.answer(command, version, ...)
//   InitCluster     -> Bootstrap to the raft actor, then init_cluster_reply(...)
//   PutDigestMarker -> DigestMarker to the raft actor, then digest_marker_reply(index)
//   GetDigest       -> DigestRequest to the raft actor, then digest_reply(...)
//   MakeSnapshot    -> BuildSnapshot to the raft actor, then snapshot_reply(manifest)
//   AskAdmin        -> AdminCall to the raft actor, then admin_reply(spec, call, answer)
//   HttpRequest     -> no reply; close once the earlier replies are written
//
// The other steps say at their declarations what they ask for.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <variant>
#include <vector>

#include "messages/client.hpp"
#include "messages/client_calls.hpp"
#include "messages/ids.hpp"
#include "messages/resp_writer.hpp"
#include "server/acl/login.hpp"
#include "server/admin_call.hpp"
#include "server/blocking_command.hpp"
#include "server/client_control.hpp"
#include "server/client_registry.hpp"
#include "server/environment.hpp"
#include "server/refusal.hpp"
#include "server/sync.hpp"
#include "server/transaction_queue.hpp"
#include "statemachine/commands/command_table.hpp"

namespace kiwi {

struct NodeStatus;

struct ReplyNow {
  Reply reply;
  bool close = false;              // QUIT: close after this reply; nothing that comes behind it is looked at
  std::string ended_watcher = {};  // not empty: the replicas are to forget it
};
/// For the state machine, through the raft actor.
struct SubmitCommand {
  CommandMode mode = CommandMode::write;
  std::uint16_t slot = 0;  // of the first key, for MOVED; 0 for a command without a key
  bool fast = false;       // COMMAND INFO's flag
  bool any_node = false;   // see ClientCommand
};
/// The same, with another request in the command's place.
struct SubmitRequest {
  RedisCommand request;
  SubmitCommand route;
  bool holds = false;  // nothing further is handled until it has its reply
};
/// The same; the reply is the number of this node's receivers.
struct Publish {
  Publication publication;
  SubmitCommand route;
};
/// CONFIG SET with a replicated parameter: the request goes first, then Session::set_config().
struct ReplicateConfig {
  RedisCommand request;
};
struct ExecTransaction {
  std::optional<RedisCommand> request;  // nothing: the replica has no part in it
  SubmitCommand route;
  std::string watcher;  // must be ended separately if the request may not have been applied
  ExecSequel sequel;
};
/// Nothing further is handled until it has its reply.
struct Block {
  BlockingCommand command;
  SubmitCommand route;
};
/// A read barrier, then Session::subscribe(). Nothing further is handled until then.
struct Subscribe {
  TopicKind kind = TopicKind::channel;
  std::vector<Bytes> names;
};
/// A read barrier, then Session::resume() gives the step. Nothing further is handled until then.
struct AwaitUsers {};
/// Pushes in the place of a reply; CLIENT REPLY does not silence them.
struct Confirm {
  std::vector<Reply> pushes;
};
/// The node's own figures are needed for the reply.
struct NeedStatus {
  bool with_stats = false;  // those of the storage and of the process too (INFO)
  bool with_heap = false;   // and ProcessFigures::allocated_bytes
  bool holds = false;       // nothing further is handled until it has its reply
};
struct InitCluster {};
struct PutDigestMarker {};
struct GetDigest {
  Index index;
};
struct MakeSnapshot {};
struct AskAdmin {
  const CommandSpec* spec = nullptr;
  AdminCall call;
};
/// A web page can make a browser send lines of its choice to this port, after a POST line and a Host header.
struct HttpRequest {};
using Step = std::variant<ReplyNow, SubmitCommand, NeedStatus, InitCluster, PutDigestMarker, GetDigest,
                          MakeSnapshot, AskAdmin, HttpRequest, SubmitRequest, Publish, ReplicateConfig,
                          ExecTransaction, Block, Subscribe, Confirm, KillClients, UnblockClient,
                          PauseClients, UnpauseClients, ShutDown, AwaitUsers, SendRdb>;

/// What Session::handle() did with a command.
enum class Disposition : std::uint8_t { rejected, queued, run };
struct Handled {
  const CommandSpec* spec = nullptr;  // null: it is unknown
  Disposition disposition = Disposition::rejected;
};

struct ConnectionFacts {
  std::string address;        // "127.0.0.1:50000"
  std::string local_address;  // "127.0.0.1:7001"
  std::int64_t fd = -1;
};

class Session {
 public:
  /// `now_ms` here and below: milliseconds of one monotonic clock.
  Session(std::shared_ptr<ClientRegistry> registry, std::shared_ptr<const ServerEnvironment> environment,
          ConnectionFacts facts, std::uint64_t now_ms);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  /// Requires command.args not to be empty. Changes to the connection (HELLO, RESET, READONLY, CLIENT
  /// SETNAME) take effect at once, so for all commands behind this one.
  Step handle(const RedisCommand& command, std::uint64_t now_ms);

  /// After AwaitUsers, with the same command.
  Step resume(const RedisCommand& command, std::uint64_t now_ms);
  /// After a read barrier, for a command that was admitted before it. Nothing: it is still permitted.
  std::optional<Step> check_again(const RedisCommand& command, bool queued, std::uint64_t now_ms);
  /// For a LocalCommand of a transaction that has run.
  Step run_queued(const RedisCommand& command, std::uint64_t now_ms);
  /// For CLIENT PAUSE WRITE.
  bool may_write(const RedisCommand& command) const;
  /// `after`: the index of the read barrier. The error says why nothing was subscribed.
  tl::expected<Confirm, Reply> subscribe(const Subscribe& wanted, Index after);
  Reply set_config(const RedisCommand& command) { return environment_->config->set(command); }
  /// The connection is over. Gives the watcher that the replicas are to forget, if there is one.
  std::string end();

  Login& login() { return login_; }
  bool authenticated() const { return login_.user() != nullptr; }
  /// After the users have changed. False: its user is gone, or may not hear what the connection listens to.
  bool may_stay();
  /// Into ACL LOG.
  void log_denial(const Denial& denial, std::string_view user, std::uint64_t now_ms);

  /// The reply to a command for which handle() said NeedStatus. `version` is what version() was right after
  /// that handle(). `status` has the storage's figures if they were asked for.
  Reply answer(const RedisCommand& command, RespVersion version, const NodeStatus& status,
               const ProcessFigures& process) const;

  /// A node's address as this client is told it: the host by which the client came stands for a wildcard.
  NodeAddress announced(NodeAddress address) const;

  /// How the reply to the command handled last is written.
  RespVersion version() const { return info_.version; }
  /// CLIENT REPLY wants none for the command handled last.
  bool silent() const { return silent_; }
  /// Of the command handled last.
  const Handled& handled() const { return handled_; }
  std::uint64_t id() const { return info_.id; }
  const ClientInfo& info() const { return info_; }
  /// For the members that the connection keeps up to date (client_registry.hpp).
  ClientInfo& info() { return info_; }

 private:
  /// Rejects, queues or runs a command whose arity fits.
  Step admit(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Step run(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Step on_machine(const CommandSpec& spec, const RedisCommand& command) const;
  CommandMode read_mode() const { return info_.readonly ? CommandMode::stale_read : CommandMode::read; }
  /// Its client could not tell most replies from messages.
  bool only_listens() const { return info_.version == RespVersion::resp2 && info_.subscribed(); }
  Step on_connection(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Step on_node(const CommandSpec& spec, const RedisCommand& command);
  NodeStatus with_announced_addresses(NodeStatus status) const;
  Step hello(const RedisCommand& command, std::uint64_t now_ms);
  Reply ping(const CommandSpec& spec, const RedisCommand& command) const;
  Step config(const CommandSpec& spec, const RedisCommand& command);
  Step on_sync(const CommandSpec& spec, const RedisCommand& command);
  ReplyNow reset();
  static ReplyNow reply_now(Reply reply) { return {std::move(reply)}; }

  // --- session_acl.cpp
  /// Nothing: the command may go on. `queued`: it comes from a transaction that has run.
  std::optional<Step> check_access(const CommandSpec& spec, const RedisCommand& command, bool queued,
                                   std::uint64_t now_ms);
  /// The error, if the users have changed during the read barrier.
  std::optional<Reply> check_subscribe(const Subscribe& wanted);
  Step auth(const RedisCommand& command, std::uint64_t now_ms);
  /// Nothing: it has succeeded.
  std::optional<Step> log_in(const RedisCommand& command, std::string_view user, std::string_view password,
                             std::uint64_t now_ms);
  Step on_acl(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Step change_users(const CommandSpec& spec, const RedisCommand& command);

  // --- session_client.cpp
  Step on_client(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Reply client(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms);
  Reply client_list(const RedisCommand& command, std::uint64_t now_ms) const;
  Reply client_reply(std::string_view mode);

  // --- session_transaction.cpp
  Step on_transaction(const CommandSpec& spec, const RedisCommand& command);
  Step watch(const CommandSpec& spec, const RedisCommand& command);
  Step exec();
  /// Ends the transaction and the watches.
  ReplyNow discard(Reply reply);
  bool is_queued(const CommandSpec& spec) const;
  ReplyNow enqueue(const CommandSpec& spec, const RedisCommand& command);
  /// For a command that is not even tried, which fails a transaction.
  ReplyNow reject(const CommandSpec* spec, const std::string& error);
  void show_transaction();

  // --- session_pubsub.cpp
  Step on_pubsub(const CommandSpec& spec, const RedisCommand& command);
  Confirm unsubscribe(TopicKind kind, std::vector<Bytes> names);
  Reply confirmation(TopicKind kind, const char* verb, Reply name);
  void unsubscribe_from_all();
  void show_subscriptions();

  std::shared_ptr<ClientRegistry> registry_;
  std::shared_ptr<const ServerEnvironment> environment_;
  ClientInfo info_;
  Login login_;
  Users::Pointer subscriptions_checked_for_;  // all of them; null: for no one user
  bool users_are_current_ = false;            // as far as a read barrier for this command could make them
  std::optional<TransactionQueue> queue_;     // since MULTI
  Watcher watcher_;
  SyncOptions sync_;
  Handled handled_;
  bool replies_off_ = false;
  bool skips_next_reply_ = false;
  bool silent_ = false;
};

}  // namespace kiwi
