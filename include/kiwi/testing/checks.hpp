#pragma once

// The checks of the conformance kit, for any test framework. Link kiwi::conformance. conformance.hpp turns
// them into GoogleTest suites.

#include <functional>
#include <string>
#include <vector>

#include "kiwi/log_storage.hpp"
#include "kiwi/testing/tested_machine.hpp"

namespace kiwi {

struct ConformanceCheck {
  std::string name;
  /// Empty if the check passes. Otherwise what was done, what went wrong, and what to look at.
  std::function<std::string()> run;
};

/// How the tested code reaches its files.
enum class FileAccess {
  through_env,  // the rocksdb::Env that it is given
  direct,       // any other way: the checks that inject faults are left out
};

/// On a temporary directory: append, truncate, purge, vote, reopen, large.
/// On a simulated disk: power_failure (at each step), failed_sync, failed_write, corruption.
std::vector<ConformanceCheck> log_store_checks(const LogStorageFactory& store,
                                               FileAccess access = FileAccess::through_env);

/// On a temporary directory: determinism, replay, snapshot.
/// On a simulated disk: power_failure and power_failure_in_install (at each step).
std::vector<ConformanceCheck> state_machine_checks(const TestedMachine& machine,
                                                   FileAccess access = FileAccess::through_env);

}  // namespace kiwi
