#pragma once

#include <cstdint>

#include "server/acl/acl.hpp"
#include "statemachine/commands/common/command_spec.hpp"

namespace kiwi {

/// Whether this subcommand of ACL shows users, and so needs a copy that is up to date.
bool shows_users(const CommandSpec& spec);
/// For the subcommands of ACL that a connection answers, except HELP and WHOAMI. Throws CommandError.
Reply acl_reply(const CommandSpec& spec, const RedisCommand& command, Acl& acl, std::uint64_t now_ms);
/// Nothing: it is permitted. Throws CommandError if the check would take too long on the IO thread.
std::optional<Denial> check_on_connection(const User& user, const CommandSpec& spec,
                                          const RedisCommand& command);

}  // namespace kiwi
