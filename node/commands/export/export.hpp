#pragma once

// kiwi-node export: the state of a serving node as an RDB file.

#include <CLI/App.hpp>
#include <string>

#include "node/commands/command_error.hpp"
#include "node/commands/redis_call.hpp"

namespace kiwi {

struct ExportArguments {
  std::string rdb;  // "-": standard output
  std::string address = "127.0.0.1:7379";
  NodeAccess access;
};

/// Adds the subcommand with all its flags but those of `access`.
CLI::App& define_export(CLI::App& app, ExportArguments& arguments);

CommandResult<int> run_export(const ExportArguments& arguments);

}  // namespace kiwi
