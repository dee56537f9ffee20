#pragma once

// Rows of the command table: SLOWLOG, LATENCY and MONITOR. They are about one node (server/instruments/).

#include "statemachine/commands/common/command_spec.hpp"

namespace kiwi::command_rows {

inline constexpr std::uint32_t kInstrumentFlags = kFlagAdmin | kFlagLoading | kFlagStale;

/// `spec` with what most of these commands have in common.
constexpr CommandSpec instrument(CommandSpec spec) {
  spec.group = "server";
  spec.categories = (spec.flags & kFlagAdmin) != 0 ? "@admin @slow @dangerous" : "@slow";
  if (spec.complexity.empty())
    spec.complexity = spec.has_subcommands ? "Depends on the subcommand" : "O(1)";
  return spec;
}

inline constexpr CommandSpec kInstruments[] = {
    instrument({.name = "latency",
                .arity = -2,
                .summary = "Container for commands about this node's latency.",
                .since = "2.8.13",
                .has_subcommands = true}),
    instrument({.name = "monitor",
                .arity = 1,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Streams the commands of this node's clients.",
                .since = "1.0.0"}),
    instrument({.name = "slowlog",
                .arity = -2,
                .summary = "Container for commands about this node's slow log.",
                .since = "2.2.12",
                .has_subcommands = true}),
};

inline constexpr CommandSpec kLatencySubcommands[] = {
    instrument({.name = "doctor",
                .container = "latency",
                .arity = 2,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Describes the latency spikes in words, with their likely causes.",
                .since = "2.8.13",
                .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"}),
    instrument({.name = "graph",
                .container = "latency",
                .arity = 3,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Draws the spikes of an event as text.",
                .since = "2.8.13",
                .arguments = "event:string",
                .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"}),
    instrument({.name = "help",
                .container = "latency",
                .arity = 2,
                .flags = kFlagLoading | kFlagStale,
                .summary = "Lists the subcommands of LATENCY.",
                .since = "2.8.13"}),
    instrument({.name = "histogram",
                .container = "latency",
                .arity = -2,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Gives the cumulative distribution of the durations of these commands, or of all.",
                .since = "7.0.0",
                .complexity = "O(N) with N the number of commands",
                .arguments = "command:string?*",
                .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"}),
    instrument({.name = "history",
                .container = "latency",
                .arity = 3,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Lists the time and length of the last 160 spikes of an event.",
                .since = "2.8.13",
                .arguments = "event:string",
                .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"}),
    instrument({.name = "latest",
                .container = "latency",
                .arity = 2,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Lists the latest and the worst spike of each event.",
                .since = "2.8.13",
                .tips = "nondeterministic_output request_policy:all_nodes response_policy:special"}),
    instrument({.name = "reset",
                .container = "latency",
                .arity = -2,
                .flags = kInstrumentFlags | kFlagNoscript,
                .summary = "Forgets the spikes of these events, or of all.",
                .since = "2.8.13",
                .arguments = "event:string?*",
                .tips = "request_policy:all_nodes response_policy:agg_sum"}),
};

inline constexpr CommandSpec kSlowlogSubcommands[] = {
    instrument({.name = "get",
                .container = "slowlog",
                .arity = -2,
                .flags = kInstrumentFlags,
                .summary = "Lists the latest slow commands: ten, so many, or all for -1.",
                .since = "2.2.12",
                .complexity = "O(N) with N the number of entries returned",
                .arguments = "count:integer?",
                .tips = "request_policy:all_nodes nondeterministic_output"}),
    instrument({.name = "help",
                .container = "slowlog",
                .arity = 2,
                .flags = kFlagLoading | kFlagStale,
                .summary = "Lists the subcommands of SLOWLOG.",
                .since = "6.2.0"}),
    instrument({.name = "len",
                .container = "slowlog",
                .arity = 2,
                .flags = kInstrumentFlags,
                .summary = "Counts the entries of the slow log.",
                .since = "2.2.12",
                .tips = "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"}),
    instrument({.name = "reset",
                .container = "slowlog",
                .arity = 2,
                .flags = kInstrumentFlags,
                .summary = "Empties the slow log.",
                .since = "2.2.12",
                .complexity = "O(N) with N the number of entries",
                .tips = "request_policy:all_nodes response_policy:all_succeeded"}),
};

}  // namespace kiwi::command_rows
