#pragma once

// Small things that a connection does with the arguments of a command.

#include <cstdint>
#include <optional>

#include "messages/client.hpp"
#include "statemachine/commands/common/command_spec.hpp"

namespace kiwi {

/// For MOVED. Nothing: the command has no key.
std::optional<std::uint16_t> slot_of_first_key(const CommandSpec& spec, const RedisCommand& command);
/// For a command that is kept for long: its arguments would keep the whole input buffer alive.
RedisCommand own_copy_of(const RedisCommand& command);

}  // namespace kiwi
