#pragma once

// A simple state machine as a replica sees it: without its types. Applications get a MachineDefinition from
// simple_machine<M>() in kiwi/simple_machine.hpp, which also states the contract.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "kiwi/types/machine_factory.hpp"

namespace kiwi {

/// What the log says about a command. The same on every member.
struct ApplyContext {
  /// Its position in the log: larger than that of every command before it.
  std::uint64_t index = 0;
  /// The cluster's time when it was appended, in Unix milliseconds. It never decreases: after a majority's
  /// clocks were ahead, it stands still until they reach it again.
  std::uint64_t now_ms = 0;
};

/// Commands, queries and replies are bytes here. An error says why a payload cannot be decoded.
class ByteMachine {
 public:
  virtual ~ByteMachine() = default;
  virtual tl::expected<std::string, std::string> apply(std::string_view command,
                                                       const ApplyContext& context) = 0;
  virtual tl::expected<std::string, std::string> query(std::string_view query) const = 0;
  virtual void save(std::ostream& out) const = 0;
  virtual void load(std::istream& in) = 0;
};

/// Both functions are called on any thread.
struct MachineDefinition {
  /// A machine in its initial state.
  std::function<std::unique_ptr<ByteMachine>()> create;
  /// Whether apply() can decode this command. One that it cannot is refused before it reaches the log.
  std::function<tl::expected<void, std::string>(std::string_view command)> check;

  explicit operator bool() const { return create && check; }

  /// As the `make_machine` of a replica's options.
  operator MachineFactory() const;
};

}  // namespace kiwi
