#pragma once

// A command as SLOWLOG and MONITOR show it. Whatever may be a password reads "(redacted)", also where the
// command is malformed. Commands that are rejected, for an unknown name say, are never shown.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "messages/client.hpp"

namespace kiwi {

/// At most 32 arguments of 128 bytes, with Redis' notes on what is left out.
std::vector<std::string> abbreviated(const RedisCommand& command);
/// For MONITOR: whole up to 1 MiB, else abbreviated.
std::vector<std::string> monitored_arguments(const RedisCommand& command);
/// A blank, and `text` in double quotes with redis-cli's escapes.
void append_quoted(std::string& line, std::string_view text);
/// `1700000000.000001 [0 127.0.0.1:50000] "set" "k" "\x00"`: one line of ASCII.
std::string monitor_line(std::uint64_t unix_time_us, std::uint8_t database, std::string_view client,
                         std::span<const std::string> arguments);

}  // namespace kiwi
