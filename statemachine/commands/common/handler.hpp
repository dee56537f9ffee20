#pragma once

// What the handler of a state machine command sees. Adding a data type means adding files of handlers, each
// with the CommandSpecs of its commands, and naming them in registry.cpp.
//
// A handler must be a function of its context and command only (rule 7): no clock, no randomness, no order of
// an unordered container. A write handler must have decided to answer an error before it changes anything.

#include <cstdint>
#include <span>

#include "statemachine/commands/common/command_spec.hpp"
#include "statemachine/engine/key_view.hpp"
#include "statemachine/engine/overlay.hpp"

namespace kiwi {

struct ReadContext {
  KeyView& keys;
  std::uint64_t now_ms;  // for TTL and TIME
  std::uint64_t seed;    // for random choices
};

struct ApplyContext {
  Overlay& keys;
  std::uint64_t now_ms;  // the machine's clock: the stamp of the entry (rule 8)
};

std::span<const CommandSpec> string_write_commands();
std::span<const CommandSpec> string_read_commands();
std::span<const CommandSpec> number_commands();
std::span<const CommandSpec> key_write_commands();
std::span<const CommandSpec> key_read_commands();
std::span<const CommandSpec> expire_commands();
std::span<const CommandSpec> object_subcommands();

}  // namespace kiwi
