#pragma once

// How another thread reads what belongs to the Redis port.

#include <cstddef>
#include <future>
#include <memory>

#include "server/instruments/instruments.hpp"

namespace caf {
class actor_system;
}

namespace kiwi {

/// Has the IO thread of `system` make a copy between two of its turns, also while the port is closed. Wait
/// with a timeout: that thread may hang in a sync. The promise is broken if the system ends first.
/// `instruments`: ServerEnvironment::instruments.
std::future<PortStatistics> request_port_statistics(caf::actor_system& system,
                                                    std::shared_ptr<const Instruments> instruments,
                                                    std::size_t slow_commands);

}  // namespace kiwi
