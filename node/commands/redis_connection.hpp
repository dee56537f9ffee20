#pragma once

// A connection to a Redis port, over TCP or TLS, in the caller's thread.

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/commands/redis_call.hpp"

namespace kiwi {

/// Its errors are kExitNoAnswer, and kExitUsage for a TLS file that cannot be used.
class RedisConnection {
 public:
  /// `who` is what errors call the other side: "the node". To connect or to send fails after `patience`
  /// without progress; 0: never.
  static CommandResult<RedisConnection> open(const std::string& who, const std::string& host,
                                             std::uint16_t port, const NodeAccess& access,
                                             std::chrono::seconds patience = {});
  RedisConnection(RedisConnection&&) noexcept;
  RedisConnection& operator=(RedisConnection&&) noexcept;
  ~RedisConnection();

  /// An error of sending is met again by reading, after the alert that may explain it.
  void send(std::string_view bytes);
  /// Appends to input() what comes within `wait`. False: nothing came.
  CommandResult<bool> receive(std::chrono::milliseconds wait);
  /// Received, and not taken yet.
  std::string& input();

  /// Takes the next reply, which may have 1 MiB. `waiting` is called about every second, and may throw.
  CommandResult<RedisAnswer> answer(const std::function<void()>& waiting);
  CommandResult<RedisAnswer> call(const std::vector<std::string>& command,
                                  const std::function<void()>& waiting);
  /// Gives an error reply only if the server has passwords and rejects these.
  CommandResult<RedisAnswer> log_in(const Credentials& credentials, const std::function<void()>& waiting);

  /// `what` follows the name and address of the other side.
  tl::unexpected<CommandError> failed(const std::string& what) const;

 private:
  struct State;
  explicit RedisConnection(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace kiwi
