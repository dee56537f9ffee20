#pragma once

#include <cstddef>
#include <functional>

namespace kiwi {

/// Calls `job` once with each number below `count`, on the caller's thread and perhaps on others, and returns
/// when all calls have. `job` must not throw.
using ParallelFor = std::function<void(std::size_t count, const std::function<void(std::size_t)>& job)>;

}  // namespace kiwi
