#pragma once

// What the operating system knows about this process: the door for INFO's figures.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "node/options.hpp"
#include "node/os/descriptors.hpp"
#include "server/environment.hpp"
#include "storage/log/log_store.hpp"

namespace kiwi {

/// `run_id` is drawn here. CONFIG SET changes the level of `log`.
std::shared_ptr<const ServerEnvironment> make_environment(const NodeOptions& options,
                                                          const storage::Identity& identity,
                                                          const DescriptorShares& descriptors,
                                                          const std::shared_ptr<spdlog::logger>& log);
/// Of physical memory, by this process.
std::uint64_t resident_bytes();
/// All but `allocated_bytes` (heap.hpp). Asks the system each time it is called. Callable from any thread.
std::function<ProcessFigures()> make_process_probe();

}  // namespace kiwi
