#pragma once

// kiwi-node status: a running cluster as a table or as JSON.

#include <CLI/App.hpp>
#include <cstdint>
#include <string>

#include "node/commands/redis_call.hpp"

namespace kiwi {

struct StatusArguments {
  std::string address = "127.0.0.1";  // HOST[:REDISPORT[@RAFTPORT]]
  std::uint32_t timeout_ms = 3000;
  bool json = false;
  NodeAccess access;
};

/// Adds the subcommand with all its flags but those of `access`.
CLI::App& define_status(CLI::App& app, StatusArguments& arguments);

/// Ends the process, without the exit handlers: threads that still wait for a node may be inside OpenSSL.
[[noreturn]] void run_status(const StatusArguments& arguments);

}  // namespace kiwi
