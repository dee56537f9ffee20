#include "actors/clients/port_statistics.hpp"

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <utility>

namespace kiwi {

std::future<PortStatistics> request_port_statistics(caf::actor_system& system,
                                                    std::shared_ptr<const Instruments> instruments,
                                                    std::size_t slow_commands) {
  // As a task, so that an exception reaches the asker and not the IO loop.
  std::packaged_task<PortStatistics()> copy([instruments = std::move(instruments), slow_commands] {
    return instruments->statistics(slow_commands);
  });
  auto result = copy.get_future();
  system.middleman().backend().post(std::move(copy));
  return result;
}

}  // namespace kiwi
