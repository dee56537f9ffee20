#include "actors/clients/threaded_io.hpp"

namespace kiwi {

void ThreadedIo::read(std::span<const epoll_event> events, const Clients& clients, std::size_t most) {
  if (!threads_)
    return;
  readers_.clear();
  for (const auto& event : events) {
    const auto found = clients.find(event.data.u64);
    if (found != clients.end() && found->second->only_reads(event.events))
      readers_.push_back(found->second.get());
  }
  threads_(readers_.size(), [&](std::size_t i) { readers_[i]->read_and_parse(most); });
}

bool ThreadedIo::defer_write(ClientSocket& socket) {
  if (collecting_)
    writers_.push_back(&socket);
  return collecting_;
}

std::vector<std::uint64_t> ThreadedIo::write() {
  std::vector<std::uint64_t> clients;
  if (!std::exchange(collecting_, false))
    return clients;
  threads_(writers_.size(), [&](std::size_t i) { writers_[i]->send_deferred(); });
  clients.reserve(writers_.size());
  for (auto* socket : writers_) clients.push_back(socket->connection().id());
  writers_.clear();
  return clients;
}

}  // namespace kiwi
