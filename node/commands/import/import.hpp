#pragma once

// `kiwi-node import`: loads an RDB file into a running cluster, or follows a live Redis (docs/migration.md).

#include <cstdint>
#include <string>

#include "node/commands/redis_call.hpp"

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

namespace kiwi {

struct ImportArguments {
  std::string rdb;
  std::string from;
  NodeAccess from_access;
  std::string address;
  NodeAccess access;
  bool check = false;
  bool flush = false;
  bool merge = false;
  std::uint32_t timeout_s = 60;
};

/// Gives the subcommand, which still lacks the flags of `access`.
CLI::App& define_import(CLI::App& app, ImportArguments& arguments);
CommandResult<int> run_import(const ImportArguments& arguments);

}  // namespace kiwi
