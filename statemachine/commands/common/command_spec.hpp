#pragma once

// The one declaration of a command. Those of the state machine stand at the end of the file that has their
// handlers. Flags, arities and key positions are those of Redis 7.0.

#include <cstdint>
#include <string_view>

#include "messages/client.hpp"
#include "messages/reply.hpp"

namespace kiwi {

struct ReadContext;
struct ApplyContext;
/// See handler.hpp for what a handler may do.
using ReadHandler = Reply (*)(ReadContext&, const RedisCommand&);
using WriteHandler = Reply (*)(ApplyContext&, const RedisCommand&);

enum class CommandPlace : std::uint8_t {
  connection,  // answered by the connection itself: PING, HELLO, CLIENT, ...
  node,        // answered from the node's status: INFO, CLUSTER, RAFT.*, CONFIG GET
  read,        // a query of the state machine
  write,       // replicated, executed when applied
};

struct CommandSpec {
  std::string_view name = {};       // lower case
  std::string_view container = {};  // "client" for "client|list"; empty for top-level commands
  /// As COMMAND INFO: positive: exactly; negative: at least; the name counts.
  int arity = 0;
  CommandPlace place = CommandPlace::connection;
  int first_key = 0;
  int last_key = 0;  // negative: counted from the end
  int key_step = 0;
  std::uint32_t flags = 0;           // CommandFlag bits
  std::string_view categories = {};  // "@read @string @fast"
  std::string_view summary = {};
  std::string_view since = {};
  std::string_view group = {};
  std::string_view complexity = {};
  std::string_view arguments = {};  // in the notation that command_arguments.hpp explains; for COMMAND DOCS
  /// Access flags of the keys ("RW access update"); with ';' between them, one set for each key of its own.
  std::string_view key_flags = {};
  std::string_view tips = {};              // "nondeterministic_output ...", separated by blanks
  std::string_view deprecated_since = {};  // empty: not deprecated
  std::string_view replaced_by = {};
  bool has_subcommands = false;
  /// Exactly one is set for a top-level command of the state machine, none for any other. A container's
  /// handler runs its subcommands.
  ReadHandler read = nullptr;
  WriteHandler write = nullptr;
};

enum CommandFlag : std::uint32_t {
  kFlagWrite = 1u << 0,
  kFlagReadonly = 1u << 1,
  kFlagDenyoom = 1u << 2,
  kFlagAdmin = 1u << 3,
  kFlagFast = 1u << 4,
  kFlagLoading = 1u << 5,
  kFlagStale = 1u << 6,
  kFlagNoAuth = 1u << 7,
  kFlagMovableKeys = 1u << 8,
  kFlagNoscript = 1u << 9,
  kFlagAllowBusy = 1u << 10,
};

}  // namespace kiwi
