#pragma once

// Reading the arguments of a command. What is wrong throws a CommandError with Redis' text.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "messages/client.hpp"

namespace kiwi {

[[noreturn]] void fail(std::string error);
[[noreturn]] void fail_syntax();

/// `error` stands in for "ERR value is not an integer or out of range".
std::int64_t to_integer(std::string_view text, std::string_view error = {});
/// From `least` to `most`. `error` stands in for both of Redis' texts.
std::int64_t to_integer_in(std::string_view text, std::int64_t least, std::int64_t most,
                           std::string_view error = {});
/// Not negative.
std::uint64_t to_count(std::string_view text, std::string_view error = {});
/// Below kDatabases.
std::uint8_t to_database(std::string_view text);

/// Goes through the arguments from some position on.
class Arguments {
 public:
  Arguments(const RedisCommand& command, std::size_t first) : command_(command), at_(first) {}

  bool done() const { return at_ >= command_.args.size(); }
  std::size_t left() const { return done() ? 0 : command_.args.size() - at_; }
  std::size_t position() const { return at_; }
  /// A syntax error if there is none.
  std::string_view next();
  /// Passes the next argument if it is this option (given in lower case) and `values` more follow it.
  bool take(std::string_view word, std::size_t values = 0);

 private:
  const RedisCommand& command_;
  std::size_t at_;
};

/// Consecutive ranks.
struct RankRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
};
/// As LRANGE and ZRANGE read two inclusive indexes: a negative one counts from the end.
RankRange rank_range(std::int64_t start, std::int64_t stop, std::uint64_t size);

}  // namespace kiwi
