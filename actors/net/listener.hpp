#pragma once

// Accepts the connections of one port. A waiting connection keeps a listening socket ready, so when accept()
// fails, for want of descriptors say, the port must rest or the IO loop would spin.

#include <spdlog/logger.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "actors/net/peer_socket.hpp"
#include "actors/net/poll_set.hpp"

namespace kiwi {

/// IO thread only.
class Listener {
 public:
  static constexpr std::chrono::milliseconds kPause{100};

  /// Its sockets are in `set` under `tag` for as long as it lives. `log` may be null.
  Listener(ListeningSocket listening, PollSet& set, PollSet::Tag tag, std::shared_ptr<spdlog::logger> log);

  /// The set has reported `tag`. True: a pause has begun, and the owner calls resume() after kPause. New
  /// connections wait in the kernel meanwhile.
  [[nodiscard]] bool accept(const std::function<void(OwnedSocket)>& take);
  void resume();

 private:
  void pause(int error);

  std::vector<OwnedSocket> sockets_;
  std::uint16_t port_;
  PollSet& set_;
  PollSet::Tag tag_;
  std::shared_ptr<spdlog::logger> log_;
  bool paused_ = false;
  bool failing_ = false;  // and logged; until all that waited are accepted
};

}  // namespace kiwi
