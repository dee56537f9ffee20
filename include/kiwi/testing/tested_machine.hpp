#pragma once

// An application's state machine and its commands, for conformance.hpp and simulator.hpp.

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <tl/expected.hpp>

#include "kiwi/machine_definition.hpp"

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace kiwi {

class StateMachine;
struct Membership;
struct StorageError;

struct MachineLocation {
  /// The arguments of a MachineFactory. `initial` is valid only during the call that gets it.
  std::string dir;
  const Membership& initial;
  /// Outlives the machine. Faults reach only the files that are accessed through it.
  rocksdb::Env* env = nullptr;
  /// Set if `env` is simulated. It has no threads then: call this instead of waiting for what it scheduled.
  std::function<void()> run_jobs;
};

struct TestedMachine {
  using Generator = std::function<std::string(std::mt19937_64& random)>;

  /// A simple machine. Leave it empty to test `open`.
  MachineDefinition simple = {};
  /// A machine with the full interface. It must offer snapshots and digest_now().
  std::function<tl::expected<std::unique_ptr<StateMachine>, StorageError>(const MachineLocation&)> open = {};
  /// Payloads that depend on `random` alone, so that a seed replays. Commands should often meet each other's
  /// effects, and queries should together see all of the state.
  Generator command = {};
  Generator query = {};
};

}  // namespace kiwi
