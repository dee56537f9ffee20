#pragma once

// Commands for Kiwi's own Redis machine, as payloads of Propose and Query.

#include <initializer_list>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "kiwi/types/bytes.hpp"
#include "kiwi/types/limits.hpp"
#include "kiwi/types/reply.hpp"

namespace kiwi {

/// One command for the Redis machine: make_command({"SET", "k", "v"}). The arguments are copied, and may hold
/// any bytes.
///
/// An error, as text, is a command that the machine does not know (those of the connection and of the node,
/// such as HELLO or INFO, belong to the Redis port), a wrong number of arguments, no argument at all, more
/// than kMaxArguments, one above kMaxBulkBytes, or more than kMaxRequestBytes in all.
tl::expected<Bytes, std::string> make_command(std::initializer_list<std::string_view> arguments);
tl::expected<Bytes, std::string> make_command(const std::vector<std::string_view>& arguments);

/// The same for one of the databases, as after SELECT: make_command_in(3, {"GET", "k"}). make_command is for
/// database 0. A number from kDatabases on is an error. While the cluster is below feature level 3, a command
/// for another database than 0 gets an error reply.
tl::expected<Bytes, std::string> make_command_in(unsigned database,
                                                 const std::vector<std::string_view>& arguments);

/// True: the command changes the state and must be proposed. False: it can be a Query, and should be. For
/// payloads of make_command.
bool is_write(const Bytes& command);

/// The name and the arguments of the command in a payload, such as that of an EntryApplied. Empty: it holds
/// no command.
std::vector<Bytes> arguments_of(const Bytes& command);

}  // namespace kiwi
