#include "server/session.hpp"

#include <utility>

#include "messages/assert.hpp"
#include "messages/codec.hpp"
#include "messages/key_slot.hpp"
#include "messages/parse_address.hpp"
#include "server/cluster.hpp"
#include "server/command_parts.hpp"
#include "server/command_reply.hpp"
#include "server/hello.hpp"
#include "server/help.hpp"
#include "server/info.hpp"
#include "server/instruments/instrument_replies.hpp"
#include "server/node_status.hpp"
#include "server/raft_commands.hpp"
#include "server/sentinel.hpp"
#include "statemachine/commands/acl/passwords.hpp"
#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/common/timeout.hpp"
#include "statemachine/commands/connection_requests.hpp"
#include "statemachine/transaction/command_error.hpp"

namespace kiwi {

namespace {

bool is_for_subscribers(const CommandSpec& spec) {
  return spec.container.empty() && (spec.name.ends_with("subscribe") || spec.name == "ping" ||
                                    spec.name == "quit" || spec.name == "reset");
}

/// An acknowledged write is on a majority of the voters; the leader is no replica.
Reply wait_reply(const NodeStatus& status) { return Reply::of(std::ssize(status.membership.voters) / 2); }

bool is_http(std::string_view name) { return is_word(name, "post") || is_word(name, "host:"); }

}  // namespace

Session::Session(std::shared_ptr<ClientRegistry> registry,
                 std::shared_ptr<const ServerEnvironment> environment, ConnectionFacts facts,
                 std::uint64_t now_ms)
    : registry_(std::move(registry)),
      environment_(std::move(environment)),
      login_(*environment_->acl, info_.user) {
  KIWI_ASSERT(registry_ != nullptr, "a session knows its server");
  info_.address = std::move(facts.address);
  info_.local_address = std::move(facts.local_address);
  info_.fd = facts.fd;
  info_.connected_ms = now_ms;
  info_.last_command_ms = now_ms;
  registry_->add(info_);
}

Session::~Session() {
  unsubscribe_from_all();
  registry_->remove(info_);
}

std::string Session::end() {
  info_.ended = true;
  unsubscribe_from_all();
  return std::exchange(watcher_, {}).name;
}

Step Session::handle(const RedisCommand& command, std::uint64_t now_ms) {
  KIWI_ASSERT(!command.args.empty(), "a command has a name");
  info_.last_command_ms = now_ms;
  silent_ = std::exchange(skips_next_reply_, false) || replies_off_;
  const auto* spec = find_command(command);
  handled_ = {spec};
  if (spec == nullptr && is_http(command.args[0].view()))
    return HttpRequest{};
  if (spec == nullptr)
    return reject(spec, unknown_command_error(command));
  if (!arity_fits(*spec, command.args.size()))
    return reject(spec, wrong_arity_error(*spec));
  ++info_.commands;
  ++registry_->totals().commands;
  const bool is_subcommand = !spec->container.empty();
  info_.last_command = is_subcommand ? spec->container : spec->name;
  info_.last_subcommand = is_subcommand ? spec->name : std::string_view();
  users_are_current_ = false;
  return admit(*spec, command, now_ms);
}

Step Session::admit(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  handled_.disposition = Disposition::rejected;  // it may have been admitted before a read barrier
  login_.follow_users();
  if (!login_.unrestricted())
    if (auto refused = check_access(spec, command, false, now_ms))
      return std::move(*refused);
  if (only_listens() && !is_for_subscribers(spec))
    return reject(
        &spec,
        "ERR Can't execute '" + full_name(spec) +
            "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
  if (info_.monitor && (spec.place == CommandPlace::write || (spec.flags & kFlagReadonly) != 0))
    return reject(&spec, "ERR Replica can't interact with the keyspace");
  handled_.disposition = is_queued(spec) ? Disposition::queued : Disposition::run;
  if (spec.container == "acl" && is_for_machine(spec))
    return change_users(spec, command);
  if (handled_.disposition == Disposition::queued)
    return enqueue(spec, command);
  return run(spec, command, now_ms);
}

Step Session::run_queued(const RedisCommand& command, std::uint64_t now_ms) {
  const auto& spec = *find_command(command);
  if (spec.name == "monitor")
    return reply_now(Reply::error("ERR MONITOR isn't allowed for DENY BLOCKING client"));
  auto refused = check_again(command, true, now_ms);
  return refused ? std::move(*refused) : run(spec, command, now_ms);
}

bool Session::may_write(const RedisCommand& command) const {
  const auto* spec = find_command(command);
  return spec != nullptr &&
         (spec->place == CommandPlace::write || (spec->name == "exec" && queue_ && queue_->writes()));
}

Step Session::run(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  if (is_for_machine(spec))
    return on_machine(spec, command);
  if (spec.container == "cluster" && !environment_->cluster_enabled)
    return reply_now(Reply::error("ERR This instance has cluster support disabled"));
  try {
    return spec.place == CommandPlace::node ? on_node(spec, command) : on_connection(spec, command, now_ms);
  } catch (const CommandError& error) {
    return reply_now(Reply::error(error.text));
  }
}

Step Session::on_machine(const CommandSpec& spec, const RedisCommand& command) const {
  SubmitCommand route{spec.place == CommandPlace::write ? CommandMode::write : read_mode(),
                      slot_of_first_key(spec, command).value_or(0), (spec.flags & kFlagFast) != 0};
  // Cluster clients send these to any node, or to all.
  route.any_node = (spec.flags & kFlagPubsub) != 0 || spec.container == "script";
  if (auto publication = publication_of(spec, command))
    return Publish{std::move(*publication), route};
  if ((spec.flags & kFlagBlocking) != 0)
    if (auto blocking = BlockingCommand::parse(spec, command, info_.database))
      return Block{std::move(*blocking), route};
  return route;
}

Step Session::on_connection(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  const auto& args = command.args;
  const auto name = spec.container.empty() ? spec.name : spec.container;
  if (spec.name == "help" && !spec.container.empty())
    return reply_now(help_reply(spec.container));
  if (name == "ping")
    return reply_now(ping(spec, command));
  if (spec.group == "transactions")
    return on_transaction(spec, command);
  if (spec.group == "pubsub")
    return on_pubsub(spec, command);
  if (name == "acl")
    return on_acl(spec, command, now_ms);
  if (name == "client")
    return on_client(spec, command, now_ms);
  if (name == "shutdown")
    return parse_shutdown(command);
  if (name == "sync" || name == "replconf")
    return on_sync(spec, command);
  if (name == "command")
    return reply_now(command_reply(spec, command));
  if (name == "config")
    return config(spec, command);
  if (name == "slowlog")
    return reply_now(slowlog_reply(spec, command, environment_->instruments->slow_log()));
  if (name == "latency")
    return reply_now(latency_reply(spec, command, *environment_->instruments));
  if (name == "monitor") {
    info_.monitor = true;
    return reply_now(Reply::ok());
  }
  if (name == "cluster")
    return reply_now(Reply::of(key_slot(args[2].view())));  // KEYSLOT; the rest asks the node
  if (name == "echo")
    return reply_now(Reply::bulk(args[1]));
  if (name == "select") {
    info_.database = to_database(args[1].view());
    return reply_now(Reply::ok());
  }
  if (name == "auth")
    return auth(command, now_ms);
  if (name == "hello")
    return hello(command, now_ms);
  if (name == "readonly" || name == "readwrite") {
    info_.readonly = name == "readonly";
    return reply_now(Reply::ok());
  }
  if (name == "reset")
    return reset();
  KIWI_ASSERT(name == "quit", "every command of the connection is handled here");
  info_.closing = true;
  return ReplyNow{Reply::ok(), true};
}

Reply Session::ping(const CommandSpec& spec, const RedisCommand& command) const {
  const auto& args = command.args;
  if (args.size() > 2)
    return Reply::error(wrong_arity_error(spec));
  if (only_listens())
    return Reply::array(
        {Reply::bulk(std::string("pong")), Reply::bulk(args.size() == 1 ? Bytes() : args[1])});
  return args.size() == 1 ? Reply::simple("PONG") : Reply::bulk(args[1]);
}

Step Session::config(const CommandSpec& spec, const RedisCommand& command) {
  auto& settings = *environment_->config;
  if (spec.name == "get") {
    if (ServerConfig::asks_for_keyspace_events(command))
      return NeedStatus{.with_stats = true, .holds = true};
    return reply_now(settings.get(command, {}, !environment_->acl->is_open()));
  }
  const auto classes = settings.keyspace_events_in(command);
  if (const auto password = settings.password_in(command)) {
    auto request = default_password_request(password->empty() ? "" : hash_new_password(*password));
    if (classes)
      request.args.push_back(Bytes::copy_of(*classes));
    return ReplicateConfig{std::move(request)};
  }
  if (classes)
    return ReplicateConfig{keyspace_events_request(*classes)};
  return reply_now(settings.set(command));
}

Step Session::on_sync(const CommandSpec& spec, const RedisCommand& command) {
  if (spec.name == "replconf") {
    sync_ = parse_replconf(command, sync_);
    return reply_now(Reply::ok());
  }
  if (info_.subscribed() || info_.monitor)
    fail("ERR SYNC is not allowed on a connection that receives messages");
  return sync_step(sync_);
}

Step Session::on_node(const CommandSpec& spec, const RedisCommand& command) {
  if (spec.name == "wait") {
    to_integer(command.args[1].view());
    to_timeout_ms(command.args[2].view(), TimeUnit::milliseconds, 0);
  }
  if (spec.name == "info" && spec.container.empty())
    return NeedStatus{.with_stats = true, .with_heap = info_shows(command, "memory")};
  if (spec.container == "raft.node" || spec.name == "raft.transfer_leader" || spec.name == "join") {
    auto call = parse_admin_call(spec, command);
    if (call && encoded_request_bytes(command) <= kMaxHelloBytes)
      call->command = encode_request({command});
    return call ? Step(AskAdmin{&spec, std::move(*call)}) : Step(reply_now(std::move(call.error())));
  }
  if (spec.container == "raft.cluster")
    return InitCluster{};
  if (spec.name == "raft.digest")
    return PutDigestMarker{};
  if (spec.name == "raft.snapshot")
    return MakeSnapshot{};
  if (spec.container == "raft.snapshot" || spec.name == "resetstat")
    return NeedStatus{.with_stats = true};
  if (spec.container == "raft.digest") {
    const auto index = parse_integer(command.args[2].view());
    if (!index || *index <= 0)
      return reply_now(Reply::error("ERR value is not an integer or out of range"));
    return GetDigest{Index(static_cast<std::uint64_t>(*index))};
  }
  return NeedStatus{};
}

Step Session::hello(const RedisCommand& command, std::uint64_t now_ms) {
  const auto options = parse_hello(command);
  if (options.user)
    if (auto failed = log_in(command, *options.user, options.password, now_ms))
      return std::move(*failed);
  if (!authenticated())
    fail(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> "
        "<pass> option can be used to authenticate the client and select the RESP protocol version at the "
        "same time");
  if (options.name)
    info_.name = *options.name;
  info_.version = options.version.value_or(info_.version);
  return NeedStatus{};
}

Reply Session::answer(const RedisCommand& command, RespVersion version, const NodeStatus& status,
                      const ProcessFigures& process) const {
  const auto* spec = find_command(command);
  KIWI_ASSERT(spec != nullptr, "only a known command is answered");
  if (spec->container == "cluster")
    return cluster_reply(spec->name, with_announced_addresses(status), environment_->tls);
  if (spec->name == "hello")
    return hello_reply(info_, version, status, *environment_);
  if (spec->container == "sentinel")
    return sentinel_reply(spec->name, command, with_announced_addresses(status), *environment_);
  if (spec->name == "role")
    return role_reply(with_announced_addresses(status), *environment_);
  if (spec->name == "wait")
    return wait_reply(status);
  if (spec->container == "config" && spec->name == "get")
    return environment_->config->get(command, status.state.keyspace_events, !environment_->acl->is_open());
  if (spec->name == "raft.nodes")
    return raft_nodes_reply(status);
  if (spec->container == "raft.snapshot")
    return snapshot_list_reply(status.snapshots.built);
  if (spec->name == "resetstat") {
    // Not before now: an INFO earlier in the pipeline reads the totals when it is answered.
    const auto& state = status.state;
    registry_->reset_statistics({state.expired_keys, state.keyspace_hits, state.keyspace_misses});
    environment_->instruments->commands().reset();
    return Reply::ok();
  }
  KIWI_ASSERT(spec->name == "info", "only what handle() said NeedStatus for is answered");
  return info_reply(command,
                    InfoSources{with_announced_addresses(status), process, *registry_, *environment_});
}

NodeAddress Session::announced(NodeAddress address) const {
  if (is_wildcard(address.host))
    if (auto local = parse_host_port(info_.local_address))
      address.host = std::move(local->host);
  return address;
}

/// Other members too: this node reaches one with a wildcard address only if they share a host.
NodeStatus Session::with_announced_addresses(NodeStatus status) const {
  status.address = announced(status.address);
  status.leader_outside.address = announced(status.leader_outside.address);
  for (auto& member : status.membership.members) member.address = announced(member.address);
  return status;
}

ReplyNow Session::reset() {
  // As in Redis 7: the library's name and the no-evict flag describe the client and stay.
  info_.name.clear();
  info_.version = RespVersion::resp2;
  info_.readonly = false;
  info_.monitor = false;
  info_.database = 0;
  if (std::exchange(replies_off_, false))
    silent_ = false;
  unsubscribe_from_all();
  login_.reset();
  return discard(Reply::simple("RESET"));
}

}  // namespace kiwi
