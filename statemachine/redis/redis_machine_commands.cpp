// From a decoded request to its reply: sessions, watches, the transaction and its budget.

#include <algorithm>
#include <span>
#include <utility>

#include "messages/fault_points.hpp"
#include "statemachine/commands/acl/access.hpp"
#include "statemachine/commands/acl/acl_commands.hpp"
#include "statemachine/commands/command_table.hpp"
#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/connection_requests.hpp"
#include "statemachine/commands/dispatch.hpp"
#include "statemachine/engine/storage_failure.hpp"
#include "statemachine/redis/redis_machine_impl.hpp"
#include "statemachine/transaction/script_calls.hpp"

namespace kiwi {
namespace {

/// Spreads numbers that differ little over all 64 bits (the finalizer of SplitMix64).
std::uint64_t mix(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15ull;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ull;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebull;
  return x ^ (x >> 31);
}

/// Going on would let this replica diverge from those that know the command.
[[noreturn]] void unknown_in_log(const Entry& entry, const RedisCommand& command) {
  constexpr std::size_t kQuotedBytes = 32;
  std::string name(command.args[0].view().substr(0, kQuotedBytes));
  std::ranges::replace_if(
      name, [](char c) { return c <= ' ' || c > '~' || c == '"'; }, '?');
  throw StorageFailure({StorageSubject::log, StorageVerb::read, StorageKind::mismatch,
                        "log entry " + to_string(entry.id) + " holds the command '" + name +
                            "', which this version does not know; upgrade this node",
                        StorageOutcome::not_written});
}

Reply run_queued(Transaction& tx, const RedisCommand& exec) {
  std::vector<Reply> replies;
  for (const auto& encoded : std::span(exec.args).subspan(3)) {
    const auto request = decode_request(encoded);
    if (!request)
      fail("ERR a queued command cannot be decoded: " + request.error().what);
    tx.select(request->database);
    tx.access()->begin_queued(request->caller);
    const auto left = tx.budget().bytes_left();
    replies.push_back(execute(tx, request->command));
    tx.script_calls()->end_request(replies.back());
    // A command with one value for a reply does not charge for it.
    const auto charged = left - std::min(left, tx.budget().bytes_left());
    const auto weight = kReplyValueBytes + weight_bytes(replies.back());
    tx.budget().hold(weight - std::min(weight, charged));
  }
  return Reply::array(std::move(replies));
}

std::shared_ptr<ScriptCalls> finished(ScriptCalls calls, const Reply& reply) {
  calls.end_request(reply);
  return std::make_shared<ScriptCalls>(std::move(calls));
}

Reply set_keyspace_events(Transaction& tx, const RedisCommand& command) {
  const auto setting = parse_keyspace_events(command.args.back().view());
  if (!setting)
    fail_syntax();
  tx.set_keyspace_events(*setting);
  return Reply::ok();
}

Reply set_password_and_events(Transaction& tx, const RedisCommand& command) {
  if (command.args.size() == 4)
    set_keyspace_events(tx, command);
  return set_default_password(tx, command);
}

Reply run_as_config_set(Transaction& tx, Handler handler, const RedisCommand& request) {
  if (restricted_user_of(tx) != nullptr) {
    const RedisCommand config_set{{Bytes::copy_of("config"), Bytes::copy_of("set")}};
    if (auto error = tx.access()->deny(tx, *find_command(config_set), config_set))
      return std::move(*error);
  }
  return tx.run(handler, request);
}

}  // namespace

void RedisMachine::Impl::conclude(const Access& access, Reply& reply) {
  // An entry that changes users has an error for its reply only if it was undone.
  if (access.changed_users() != nullptr && !reply.is_error())
    users = access.changed_users();
  if (const auto& denial = access.denial())
    reply = with_denial(std::move(reply), *denial);
}

bool RedisMachine::Impl::admit(const Entry& entry, const SessionHeader& header) {
  sessions_changed = true;
  return sessions.admit(header, entry.id.index, effects);
}

Reply RedisMachine::Impl::apply_command(const Entry& entry, const ClientRequest& request) {
  if (request.session.node && !admit(entry, request.session))
    return Reply::nil();
  const auto& command = request.command;
  // At the base level an embedding application could propose one, and every version answers it alike.
  const bool has_level_3 = membership.feature_level >= kFeatureLevel3;
  if (has_level_3 && find_handler(command.args[0].view()) == nullptr &&
      connection_request_of(command) == ConnectionRequest::none)
    unknown_in_log(entry, command);
  if (request.database != 0 && !has_level_3)
    return Reply::error("ERR DB index is out of range");
  Budget whole;
  ChangedKeys changed;
  Access access(*users, KIWI_MUTANT(apply_ignores_user) ? Caller{} : request.caller);
  ScriptCalls calls{is_monitored()};
  const auto seed = entry.id.index.value + (KIWI_MUTANT(random_by_node) ? totals.queries : 0);
  Transaction tx(*overlay, inline_budget ? *inline_budget : whole,
                 {.seed = mix(seed),
                  .feature_level = membership.feature_level,
                  .database = request.database,
                  .effects = &effects,
                  .changed = watches.empty() ? nullptr : &changed,
                  .access = &access,
                  .script_calls = &calls});
  auto reply = run(tx, command, entry.id.index);
  if (!calls.empty())
    effects.scripts.push_back({entry.id.index, finished(std::move(calls), reply)});
  if (watches.concern(changed)) {
    if (inline_budget)
      throw NotInMemory();  // a rollback would not bring the watchers back
    whole = Budget();
    watches.touch(changed, tx);
  }
  conclude(access, reply);
  return reply;
}

Reply RedisMachine::Impl::run(Transaction& tx, const RedisCommand& command, Index index) {
  if (!tx.access()->authenticated())
    return Reply::error(std::string(kNoAuthError));
  const auto& args = command.args;
  auto kind = tx.feature_level() < kFeatureLevel3 ? ConnectionRequest::none : connection_request_of(command);
  if (tx.is_query() && (kind != ConnectionRequest::exec || !args[1].empty()))
    kind = ConnectionRequest::none;
  try {
    switch (kind) {
      case ConnectionRequest::none:
        break;
      case ConnectionRequest::watch:
        watches.watch(args[1].view(), index, tx, std::span(args).subspan(2));
        return Reply::ok();
      case ConnectionRequest::unwatch:
        watches.end(args[1].view(), 0, tx.now_ms());
        return Reply::ok();
      case ConnectionRequest::exec: {
        const auto count = static_cast<std::uint64_t>(parse_integer(args[2].view()).value_or(0));
        const bool holds = args[1].empty() || watches.end(args[1].view(), count, tx.now_ms());
        return holds ? tx.run(run_queued, command) : Reply::nil_array();
      }
      case ConnectionRequest::keyspace_events:
        return run_as_config_set(tx, set_keyspace_events, command);
      case ConnectionRequest::default_password:
        return run_as_config_set(tx, set_password_and_events, command);
    }
    return execute(tx, command);
  } catch (const OverBudget& over) {
    if (inline_budget)
      throw;
    return over_budget_error(over);
  }
}

StateAnswer RedisMachine::Impl::answer(const StateQuery& query, const Decoded<ClientRequest>& request) {
  ++totals.queries;
  demand.query();
  StateAnswer answered;
  answered.token = query.token;
  if (!request) {
    answered.reply = Reply::error("ERR the query cannot be decoded: " + request.error().what);
    return answered;
  }
  Budget whole;
  Access access(*users, request->caller);
  ScriptCalls calls{is_monitored()};
  Transaction tx(*overlay, inline_budget ? *inline_budget : whole,
                 {.now_ms = query.now_ms,
                  .seed = mix(mix(mix(state.applied.index.value) ^ query.now_ms) ^ query.token),
                  .feature_level = membership.feature_level,
                  .database = request->database,
                  .is_query = true,
                  .access = &access,
                  .script_calls = &calls});
  answered.reply = run(tx, request->command, Index());
  if (!calls.empty())
    answered.script_calls = finished(std::move(calls), answered.reply);
  conclude(access, answered.reply);
  totals.keyspace_hits += tx.hits();
  totals.keyspace_misses += tx.misses();
  if (KIWI_MUTANT(always_wrong) && totals.queries % 50 == 0 && answered.reply.type == Reply::Type::bulk)
    answered.reply = Reply::bulk(std::string("canary"));
  answered.needs_tick_ms = tx.needs_tick_ms();
  return answered;
}

}  // namespace kiwi
