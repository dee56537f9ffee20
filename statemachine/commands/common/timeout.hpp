#pragma once

#include <cstdint>
#include <string_view>

#include "statemachine/commands/common/expiry_option.hpp"

namespace kiwi {

/// How long a blocking command waits; 0: for ever. Seconds may have a fraction, and are rounded up to a
/// millisecond. The result is capped so that its sum with `now_ms` fits a signed 64-bit integer. What is
/// wrong throws a CommandError with Redis' text.
std::uint64_t to_timeout_ms(std::string_view text, TimeUnit unit, std::uint64_t now_ms);

}  // namespace kiwi
