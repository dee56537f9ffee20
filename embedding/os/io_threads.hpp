#pragma once

// The threads of --io-threads.

#include <cstdint>

#include "actors/runtime/parallel_for.hpp"

namespace kiwi {

/// The cores that this process may run on.
std::uint32_t usable_cores();

/// Half of the cores, since the log and the state machine have threads too, but at most 4.
std::uint32_t default_io_threads(std::uint32_t cores);

/// Starts `count` - 1 threads named kiwi.io, which end with the last copy of the result; the caller is the
/// remaining one. One caller at a time. Empty if `count` is 1. Throws std::system_error.
ParallelFor start_io_threads(std::uint32_t count);

}  // namespace kiwi
