#pragma once

// What the operating system knows about this process: the door for INFO's figures.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "kiwi/node_options.hpp"
#include "server/environment.hpp"
#include "storage/log/log_store.hpp"

namespace kiwi {

/// Adds what only the owner of the process knows.
using EnvironmentHook = std::function<void(ServerEnvironment&, ConfigFacts&)>;

/// `run_id` is drawn here. CONFIG SET changes the level of `options.log`, which is required.
std::shared_ptr<const ServerEnvironment> make_environment(const NodeOptions& options,
                                                          const storage::Identity& identity,
                                                          const EnvironmentHook& hook,
                                                          std::shared_ptr<Instruments> instruments);
/// With every link resolved; `path` itself if there is no such file.
std::string real_path(const std::string& path);
/// Of physical memory, by this process.
std::uint64_t resident_bytes();
/// The soft limit on open files.
std::uint64_t open_files_limit();
/// All but `allocated_bytes`. Asks the system each time it is called. Callable from any thread.
std::function<ProcessFigures()> make_process_probe();

/// Unix milliseconds.
std::uint64_t system_clock_ms();
std::uint64_t system_clock_us();
/// Goes on while the machine is suspended, unlike CLOCK_MONOTONIC; nobody can set it (docs/guarantees.md).
std::uint64_t boot_clock_us();

/// Adds `nice` to the nice value of the calling thread, and of those that it starts later. There is no way
/// back without privileges. Where the system refuses, the thread stays as it is.
void lower_own_priority(std::uint32_t nice);

}  // namespace kiwi
