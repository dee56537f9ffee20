#pragma once

// The connections that share one ClientPort, and what happens between them: the replica's answers and effects
// reach them, blocked ones take turns, messages are delivered, and CLIENT PAUSE holds them all.
//
// Its owner gives it every Answers, and ends each event-loop iteration so: settle(); a Submit with listens(),
// also an empty one if that has changed; a timer if timer_to_set() says so. IO thread only.

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/clients/redis_server.hpp"
#include "server/client_control.hpp"
#include "server/deliveries.hpp"
#include "server/waiters.hpp"

namespace kiwi {

class ClientConnection;
struct RedisShared;

/// Times are those of ClientTransport::now_ms().
class ConnectionGroup {
 public:
  explicit ConnectionGroup(RedisShared& shared) : shared_(shared) {}
  ConnectionGroup(const ConnectionGroup&) = delete;
  ConnectionGroup& operator=(const ConnectionGroup&) = delete;

  // --- For the owner
  /// Attempts of clients that it wakes are requested before any reply is written.
  void answered(Answers& answers, std::uint64_t now_ms);
  /// Does what is due, and what connections have caused for each other.
  void settle(std::uint64_t now_ms);
  /// For Submit::listens.
  bool listens() const { return !waiters_.empty() || !subscribers_.empty(); }
  /// After so long timer_fired() is to be called, and then settle(). Earlier timers stay set.
  std::optional<std::chrono::milliseconds> timer_to_set(std::uint64_t now_ms);
  void timer_fired() { timers_.pop_back(); }

  // --- For the connections
  void join(std::uint64_t client, ClientConnection& connection) { connections_.emplace(client, &connection); }
  void leave(std::uint64_t client);
  /// Also while its first subscription is on its way.
  void set_subscriber(std::uint64_t client, bool is_one);
  void set_monitor(std::uint64_t client, bool is_one);
  bool has_monitors() const { return !monitors_.empty(); }
  /// Ask before show(). True: the monitors get enough at once already, and the command is only counted.
  bool skip_line();
  /// The monitors get a line for this command before settle() ends.
  void show(std::uint8_t database, std::string_view client, std::span<const std::string> arguments);
  Waiters& waiters() { return waiters_; }
  Deliveries& deliveries() { return deliveries_; }
  void kill(std::uint64_t client);
  /// False: it is not blocked.
  bool unblock(std::uint64_t client, Reply reply);
  void pause(PauseClients pause, std::uint64_t now_ms);
  void unpause() { pause_until_ms_ = 0; }
  /// Nothing: commands may run. Else whether only writes must wait.
  std::optional<bool> pauses_writes_only(std::uint64_t now_ms) const;
  /// It gets ClientConnection::resume() when the pause is over.
  void wait_for_unpause(std::uint64_t client) { paused_.insert(client); }

 private:
  /// A client that cannot go on, for want of memory say, harms no other one.
  template <class Do>
  void with_connection(std::uint64_t client, Do&& what);
  /// The same, and it is pumped before settle() ends.
  template <class Do>
  void change(std::uint64_t client, Do&& what);
  /// Closes the connections that a change of the users has ruled out.
  void review_logins();
  void take_effects(ApplyEffects& effects);
  void deliver();
  void feed_monitors();
  void drop_subscriber(std::uint64_t client, const char* reason);
  void drop_subscribers(const char* reason);
  void start_what_is_due(std::uint64_t now_ms);
  std::optional<std::uint64_t> next_due_ms() const;

  RedisShared& shared_;
  std::unordered_map<std::uint64_t, ClientConnection*> connections_;  // by id; never iterated
  std::vector<std::uint64_t> to_pump_;
  std::vector<std::uint64_t> pumping_;
  Waiters waiters_;
  Deliveries deliveries_;
  std::set<std::uint64_t> subscribers_;
  std::set<std::uint64_t> monitors_;
  std::vector<Reply> monitor_lines_;
  std::uint64_t monitor_bytes_ = 0;  // of these lines
  std::uint64_t skipped_lines_ = 0;  // behind them
  std::set<std::uint64_t> paused_;
  std::uint64_t seen_user_changes_ = 0;
  std::uint64_t pause_until_ms_ = 0;
  bool pause_writes_only_ = false;
  std::vector<std::uint64_t> timers_;  // when those that are set will fire, latest first
};

}  // namespace kiwi
