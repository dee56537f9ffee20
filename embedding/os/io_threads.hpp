#pragma once

// The threads of --io-threads.

#include <cstdint>
#include <string>
#include <tl/expected.hpp>

#include "actors/runtime/parallel_for.hpp"

namespace kiwi {

/// The cores that this process may run on, or fewer if its container has a CPU quota. The argument is for
/// tests.
std::uint32_t usable_cores(const std::string& quota_file = "/sys/fs/cgroup/cpu.max");

/// Half of the cores, since the log and the state machine have threads too, but at most 4.
std::uint32_t default_io_threads(std::uint32_t cores);

/// Starts `count` - 1 threads named kiwi.io, which end with the last copy of the result; the caller is the
/// remaining one. One caller at a time. Empty if `count` is 1.
tl::expected<ParallelFor, std::string> start_io_threads(std::uint32_t count);

}  // namespace kiwi
