#pragma once

#include <cstdint>

namespace spdlog {
class logger;
}

namespace kiwi {

/// Descriptors that are not for clients: the data database (256 open tables), a second one for a
/// snapshot (as many), segments, files on their way out (storage/fs/stepwise_removal.hpp), peers, logs.
inline constexpr std::uint64_t kReservedDescriptors = 672;

/// Raises the soft limit of open files as far as needed and allowed. Answers how many clients fit: `wanted`,
/// or less with a warning, so that clients alone can never take the descriptors that the databases need.
std::uint32_t clients_that_fit(std::uint32_t wanted, spdlog::logger& log);

}  // namespace kiwi
