// The CLIENT command.

#include <string>
#include <utility>

#include "server/session.hpp"
#include "server/words.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {

namespace {

Reply syntax_error() { return Reply::error("ERR syntax error"); }

Reply set_info(const RedisCommand& command, ClientInfo& info) {
  const auto attribute = command.args[2].view();
  const auto value = command.args[3].view();
  const bool is_name = is_word(attribute, "lib-name");
  if (!is_name && !is_word(attribute, "lib-ver"))
    return Reply::error("ERR Unrecognized option '" + std::string(attribute) + "'");
  if (auto problem = name_error(value, attribute); !problem.empty())
    return Reply::error(std::move(problem));
  (is_name ? info.library_name : info.library_version) = value;
  return Reply::ok();
}

}  // namespace

Step Session::on_client(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  if (spec.name == "kill")
    return parse_client_kill(command, *registry_, info_.id, *environment_->acl);
  if (spec.name == "unblock")
    return parse_client_unblock(command);
  if (spec.name == "pause")
    return parse_client_pause(command);
  if (spec.name == "unpause")
    return UnpauseClients{};
  return reply_now(client(spec, command, now_ms));
}

Reply Session::client_reply(std::string_view mode) {
  const bool on = is_word(mode, "on");
  if (is_word(mode, "skip"))
    skips_next_reply_ = true;
  else if (on || is_word(mode, "off"))
    replies_off_ = !on;
  else
    return syntax_error();
  silent_ = !on;
  return Reply::ok();
}

Reply Session::client(const CommandSpec& spec, const RedisCommand& command, std::uint64_t now_ms) {
  const auto& args = command.args;
  if (spec.name == "id")
    return Reply::of(static_cast<std::int64_t>(info_.id));
  if (spec.name == "getname")
    return info_.name.empty() ? Reply::nil() : Reply::bulk(std::string(info_.name));
  if (spec.name == "setname") {
    if (auto problem = name_error(args[2].view(), "Client names"); !problem.empty())
      return Reply::error(std::move(problem));
    info_.name = args[2].view();
    return Reply::ok();
  }
  if (spec.name == "reply")
    return client_reply(args[2].view());
  if (spec.name == "setinfo")
    return set_info(command, info_);
  if (spec.name == "no-evict") {
    const bool on = is_word(args[2].view(), "on");
    if (!on && !is_word(args[2].view(), "off"))
      return syntax_error();
    info_.no_evict = on;
    return Reply::ok();
  }
  if (spec.name == "info")
    return Reply::verbatim(client_line(info_, now_ms));
  return client_list(command, now_ms);
}

Reply Session::client_list(const RedisCommand& command, std::uint64_t now_ms) const {
  const auto& args = command.args;
  std::string lines;
  std::optional<ClientType> type;
  if (args.size() == 4 && is_word(args[2].view(), "type")) {
    type = to_client_type(args[3].view());
  } else if (args.size() > 3 && is_word(args[2].view(), "id")) {
    for (std::size_t i = 3; i < args.size(); ++i) {
      const auto id = parse_integer(args[i].view());
      if (!id)
        return Reply::error("ERR Invalid client ID");
      const auto* other = *id > 0 ? registry_->find(static_cast<std::uint64_t>(*id)) : nullptr;
      if (other != nullptr && !other->ended)
        lines += client_line(*other, now_ms);
    }
    return Reply::verbatim(std::move(lines));
  } else if (args.size() != 2) {
    return syntax_error();
  }
  for (const auto& [id, other] : registry_->all())
    if (!other->ended && (!type || type == type_of(*other)))
      lines += client_line(*other, now_ms);
  return Reply::verbatim(std::move(lines));
}

}  // namespace kiwi
