#pragma once

// The options of XREAD and XREADGROUP. They need no transaction, so that a connection can find out what a
// client waits for.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "messages/client.hpp"

namespace kiwi {

/// Positions are those in the command's args; 0: the option is not there.
struct StreamReadOptions {
  std::size_t block_at = 0;      // BLOCK's value
  std::uint64_t timeout_ms = 0;  // 0 with BLOCK: for ever
  std::uint64_t count = 0;       // for each stream; 0: no limit
  std::size_t group_at = 0;      // the group's name; the consumer's follows
  bool no_ack = false;
  std::size_t keys_at = 0;
  std::size_t streams = 0;  // so many keys, then so many IDs

  std::size_t ids_at() const { return keys_at + streams; }
};

/// What is wrong throws a CommandError with Redis' text. Does not look at the IDs.
StreamReadOptions parse_stream_read_options(const RedisCommand& command, std::uint64_t now_ms);
/// A KeyFinder. A command with wrong options has no keys.
std::vector<std::size_t> stream_read_keys(const RedisCommand& command);

}  // namespace kiwi
