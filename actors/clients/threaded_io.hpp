#pragma once

// --io-threads: system calls, TLS and parsing for many clients at once. The Redis server's own thread takes
// part, and goes on only when all is done. Each job touches one socket and nothing that sockets share, so
// sessions, admission and statistics need no locks, and commands run in the same order as without threads.

#include <sys/epoll.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/clients/client_socket.hpp"
#include "actors/runtime/parallel_for.hpp"

namespace kiwi {

class ThreadedIo {
 public:
  using Clients = std::unordered_map<std::uint64_t, std::unique_ptr<ClientSocket>>;

  /// Without `threads` it does nothing, and the sockets do their own IO.
  explicit ThreadedIo(ParallelFor threads = {}) : threads_(std::move(threads)) {}

  /// Reads and parses up to `most` bytes of each client. ClientSocket::ready must follow for every event.
  void read(std::span<const epoll_event> events, const Clients& clients, std::size_t most);

  /// From here until write(), sockets keep their replies. None may be destroyed meanwhile.
  void begin_writes() { collecting_ = static_cast<bool>(threads_); }
  /// For ClientHost::defer_write.
  bool defer_write(ClientSocket& socket);
  /// Sends those replies. ClientSocket::finish_write must follow for each client that it returns.
  std::vector<std::uint64_t> write();

 private:
  ParallelFor threads_;
  std::vector<ClientSocket*> readers_;
  std::vector<ClientSocket*> writers_;
  bool collecting_ = false;
};

}  // namespace kiwi
