#include "statemachine/commands/common/timeout.hpp"

#include <algorithm>
#include <limits>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/float_text.hpp"

namespace kiwi {
namespace {

constexpr auto kLongestTimeoutMs = std::numeric_limits<std::int64_t>::max();

/// Negative also for what no integer holds: Redis gives the same error for both.
std::int64_t seconds_as_ms(std::string_view text) {
  const auto seconds = parse_float(text);
  if (!seconds)
    fail("ERR timeout is not a float or out of range");
  const auto ms = *seconds * 1000;
  if (ms <= -1 || ms > static_cast<long double>(kLongestTimeoutMs))
    return -1;
  const auto whole = static_cast<std::int64_t>(ms);
  return static_cast<long double>(whole) < ms ? whole + 1 : whole;
}

}  // namespace

std::uint64_t to_timeout_ms(std::string_view text, TimeUnit unit, std::uint64_t now_ms) {
  const auto ms = unit == TimeUnit::seconds
                      ? seconds_as_ms(text)
                      : to_integer(text, "ERR timeout is not an integer or out of range");
  if (ms < 0)
    fail("ERR timeout is negative");
  constexpr auto kLatest = static_cast<std::uint64_t>(kLongestTimeoutMs);
  return std::min(static_cast<std::uint64_t>(ms), kLatest - std::min(now_ms, kLatest - 1));
}

}  // namespace kiwi
