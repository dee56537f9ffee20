#pragma once

// A cluster with the application's state machine in one thread, on virtual time, under the faults of
// `kiwi-fault fuzz`: crashes, power failures, partitions, disk and clock faults, membership changes. Link
// kiwi::simulator.
//
//   const auto result = kiwi::simulate(my_tested_machine(), {.seed = 7});
//   EXPECT_TRUE(result.passed()) << result.failure;
//
// A run passes if Raft's invariants hold, all replicas give the same replies and end in the same state, each
// acknowledged command was applied exactly once and no rejected one at all. The same program and options
// give the same run, unless the machine itself is not deterministic.
//
// The machine and the log store must access their files through the Env that they are given, and start no
// threads. One simulation at a time in a process, and no real replica beside it.

#include <cstdint>
#include <map>
#include <string>

#include "kiwi/log_storage.hpp"
#include "kiwi/testing/tested_machine.hpp"

namespace kiwi {

struct SimulationOptions {
  std::uint64_t seed = 1;
  /// Simulated seconds of faults, 10 to 3,600. A few long faults and a power failure of all nodes follow.
  std::uint32_t seconds = 20;
  LogStorageFactory log_storage = {};
};

struct SimulationResult {
  bool passed() const { return failure.empty(); }
  /// The seed, what went wrong and when, and the last faults before it.
  std::string failure;
  /// Equal for equal runs.
  std::uint64_t trace_hash = 0;
  std::uint64_t acknowledged_commands = 0;
  std::uint64_t faults = 0;
  std::uint64_t power_failures = 0;   // among the faults; one may hit several nodes
  std::uint64_t snapshots_built = 0;  // for other members, not for a purge
  std::uint64_t snapshots_installed = 0;
  /// What each node logged, by name ("n1.log").
  std::map<std::string, std::string> logs;
};

SimulationResult simulate(const TestedMachine& machine, const SimulationOptions& options = {});

}  // namespace kiwi
