#pragma once

// One question to a node's Redis port, in the caller's thread.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "actors/net/credentials.hpp"
#include "node/commands/command_error.hpp"

namespace kiwi {

/// How to get into a node. The flags are redis-cli's.
struct NodeAccess {
  Credentials credentials;
  bool tls = false;          // each of the files implies it
  std::string ca_cert_file;  // empty: the system's CAs
  std::string cert_file;
  std::string key_file;
};

/// A reply flattened: the texts and numbers in it, in order, as text.
struct RedisAnswer {
  bool is_error = false;
  std::vector<std::string> words;
};

/// Sends one command and waits for its reply, however long the node works on it; `waiting` is called about
/// every second. kExitNoAnswer: nobody listens, the connection ended, TLS failed, access is denied, or what
/// came is no RESP. Replies above 1 MiB are no RESP. With TLS the node's certificate must name `host`.
CommandResult<RedisAnswer> redis_call(const std::string& host, std::uint16_t port, const NodeAccess& access,
                                      const std::vector<std::string>& command,
                                      const std::function<void()>& waiting);

}  // namespace kiwi
