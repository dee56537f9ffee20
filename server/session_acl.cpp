// AUTH, the ACL command, and the check of every command against the node's copy of the users.
//
// That copy may lack the newest change. What it permits, the state machine checks again. What it denies is
// tried once more after a read barrier, so a change that any node has acknowledged counts.

#include <algorithm>
#include <utility>

#include "server/acl/acl_replies.hpp"
#include "server/session.hpp"
#include "statemachine/commands/acl/rules.hpp"
#include "statemachine/transaction/command_error.hpp"

namespace kiwi {
namespace {

bool have_same_channels(const User& one, const User& other) {
  return std::ranges::equal(one.selectors, other.selectors, [](const Selector& a, const Selector& b) {
    return a.all_channels == b.all_channels && a.channels == b.channels;
  });
}

}  // namespace

Step Session::resume(const RedisCommand& command, std::uint64_t now_ms) {
  users_are_current_ = true;
  return admit(*find_command(command), command, now_ms);
}

std::optional<Step> Session::check_again(const RedisCommand& command, bool queued, std::uint64_t now_ms) {
  users_are_current_ = true;
  login_.follow_users();
  return login_.unrestricted() ? std::nullopt : check_access(*find_command(command), command, queued, now_ms);
}

std::optional<Step> Session::check_access(const CommandSpec& spec, const RedisCommand& command, bool queued,
                                          std::uint64_t now_ms) {
  if (login_.deleted()) {
    silent_ = true;
    return ReplyNow{Reply::error(std::string(kNoAuthError)), true};
  }
  if ((spec.flags & kFlagNoAuth) != 0)
    return std::nullopt;
  if (!authenticated())
    return reject(&spec, std::string(kNoAuthError));
  std::optional<Denial> denial;
  try {
    denial = check_on_connection(*login_.user(), spec, command);
  } catch (const CommandError& error) {
    // The state machine has a larger budget.
    return is_for_machine(spec) ? std::nullopt : std::optional<Step>(reject(&spec, error.text));
  }
  if (!denial)
    return std::nullopt;
  if (!users_are_current_)
    return AwaitUsers{};
  denial->context = queued ? Denial::Context::multi : Denial::Context::toplevel;
  const auto error = denial_error(*denial);
  if (queue_)
    denial->context = Denial::Context::multi;
  log_denial(*denial, info_.user, now_ms);
  return reject(&spec, error);
}

void Session::log_denial(const Denial& denial, std::string_view user, std::uint64_t now_ms) {
  environment_->acl->log().add(denial, user, info_, now_ms, environment_->config->limits().acl_log_entries);
}

Step Session::auth(const RedisCommand& command, std::uint64_t now_ms) {
  const auto& args = command.args;
  if (args.size() > 3)
    return reply_now(Reply::error("ERR syntax error"));
  const auto& acl = *environment_->acl;
  if (args.size() == 2 && !acl.has_requirepass() && acl.users()->default_user().nopass) {
    if (!users_are_current_)
      return AwaitUsers{};
    return reply_now(Reply::error(
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
        "configuration is correct?"));
  }
  auto failed =
      log_in(command, args.size() == 2 ? kDefaultUserName : args[1].view(), args.back().view(), now_ms);
  return failed ? std::move(*failed) : reply_now(Reply::ok());
}

std::optional<Step> Session::log_in(const RedisCommand& command, std::string_view user,
                                    std::string_view password, std::uint64_t now_ms) {
  if (login_.authenticate(user, password))
    return std::nullopt;
  if (!users_are_current_)
    return AwaitUsers{};
  log_denial({Denial::Reason::auth, command.args[0].str()}, user, now_ms);
  return reply_now(Reply::error("WRONGPASS invalid username-password pair or user is disabled."));
}

Step Session::on_acl(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  if (spec.name == "whoami")
    return reply_now(Reply::bulk(info_.user));
  if (shows_users(spec) && !users_are_current_)
    return AwaitUsers{};
  return reply_now(acl_reply(spec, command, *environment_->acl, now_ms));
}

Step Session::change_users(const CommandSpec& spec, const RedisCommand& command) {
  try {
    auto request = spec.name == "setuser" ? prepare_setuser(command) : command;
    if (queue_)
      return enqueue(spec, request);
    return SubmitRequest{std::move(request), {.any_node = true}, true};
  } catch (const CommandError& error) {
    return reject(&spec, error.text);
  }
}

std::optional<Reply> Session::check_subscribe(const Subscribe& wanted) {
  login_.follow_users();
  if (!info_.subscribed())
    subscriptions_checked_for_ = login_.user();
  else if (subscriptions_checked_for_ != login_.user())
    subscriptions_checked_for_ = nullptr;
  if (login_.unrestricted())
    return std::nullopt;
  if (!authenticated())
    return Reply::error(std::string(kNoAuthError));
  RedisCommand command{{Bytes(prefix_of(wanted.kind) + "subscribe")}};
  command.args.insert(command.args.end(), wanted.names.begin(), wanted.names.end());
  try {
    const auto denial = check_on_connection(*login_.user(), *find_command(command), command);
    return denial ? std::optional(Reply::error(denial_error(*denial))) : std::nullopt;
  } catch (const CommandError& error) {
    return Reply::error(error.text);
  }
}

bool Session::may_stay() {
  login_.follow_users();
  if (login_.deleted())
    return false;
  if (!authenticated())
    return !info_.subscribed() && !info_.monitor;
  const auto& user = login_.user();
  if (!info_.subscribed())
    return true;
  const auto before = std::exchange(subscriptions_checked_for_, user);
  if (before == user || user->selectors.front().all_channels ||
      (before && have_same_channels(*before, *user)))
    return true;
  try {
    Budget budget(kConnectionCheckSteps);
    return std::ranges::all_of(kTopicKinds, [&](TopicKind kind) {
      return std::ranges::all_of(registry_->subscriptions().names_of(info_.id, kind), [&](const auto& name) {
        return may_use_channel(*user, name, kind == TopicKind::pattern, budget);
      });
    });
  } catch (const OverBudget&) {
    return false;
  }
}

}  // namespace kiwi
