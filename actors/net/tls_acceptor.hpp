#pragma once

// The TLS handshakes of one port. Its owner hears of a connection only once the other side is verified.
//
// Handshakes share the IO thread with heartbeats, and each costs a signature. So an event-loop iteration
// advances only a few, and the others wait in their sockets. None is ever waited for.

#include <spdlog/logger.h>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "actors/net/peer_socket.hpp"
#include "actors/net/poll_set.hpp"
#include "actors/net/stream.hpp"

namespace kiwi {

struct AcceptedConnection {
  OwnedSocket socket;
  NetStream stream = {};
  std::string input = {};  // decoded data that came with the end of the handshake
};

/// IO thread only.
class TlsAcceptor {
 public:
  /// A handshake that is not done after this long, or up to a second more, is closed.
  static constexpr std::uint64_t kLimitSeconds = 10;
  /// An iteration advances handshakes for this long, but at least one that is new and one that has begun.
  static constexpr std::chrono::milliseconds kTimeSlice{4};
  /// Handshakes that hold OpenSSL's buffers. One more, and the oldest is closed.
  static constexpr std::size_t kMostBegun = 512;
  /// Beyond the room that add() is told, so that a full port can still say that it is full.
  static constexpr std::size_t kSpareConnections = 8;

  struct Options {
    std::function<NetStream()> new_stream;
    /// Called in the IO loop, outside of any actor's handler.
    std::function<void(AcceptedConnection)> accepted;
    /// A connection that does not begin with a TLS record is accepted as TCP.
    bool allows_tcp = false;
    std::uint16_t port = 0;
    std::shared_ptr<spdlog::logger> log;  // may be null
  };

  TlsAcceptor(caf::actor_system& system, Options options);

  /// `room`: how many more connections the port may have. Beyond it an older one is closed.
  void add(OwnedSocket socket, std::size_t room);

 private:
  struct Handshake {
    OwnedSocket socket;
    std::string address;
    std::uint64_t began_s = 0;
    std::string first_bytes = {};          // until they tell TLS from TCP
    std::optional<NetStream> stream = {};  // from then on
  };

  PollSet::Tag least_promising() const;
  void look();
  void step(PollSet::Tag id);
  void begin(PollSet::Tag id, std::string_view bytes);
  void go_on(PollSet::Tag id, std::string_view bytes);
  void complete(PollSet::Tag id, std::string_view input);
  void fail(PollSet::Tag id, std::string_view reason);
  Handshake take(PollSet::Tag id);
  void tick();
  void run_timer(bool on);

  caf::actor_clock& clock_;
  Options options_;
  PollSet sockets_;
  OwnedSocket timer_;                             // a timerfd; ticks each second while there are handshakes
  std::uint64_t now_s_ = 0;                       // counts these ticks
  std::map<PollSet::Tag, Handshake> handshakes_;  // oldest first
  std::set<PollSet::Tag> begun_;                  // those with a stream
  PollSet::Tag last_id_ = 0;
};

}  // namespace kiwi
