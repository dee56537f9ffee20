#pragma once

// How much memory this process may use, and how much of it a node takes for its caches when nobody says.

#include <cstdint>
#include <string>

namespace kiwi {

/// Of the machine.
std::uint64_t physical_memory_bytes();

/// That, or less where a control group of this process, of version 1 or 2, says so. The arguments
/// are for tests.
std::uint64_t memory_limit_bytes(const std::string& groups = "/proc/self/cgroup",
                                 const std::string& mounted = "/sys/fs/cgroup");

/// --cache where it is not given: an eighth of `memory`, but at least 96 MiB and at most 1 GiB.
std::uint64_t default_cache_bytes(std::uint64_t memory);

}  // namespace kiwi
