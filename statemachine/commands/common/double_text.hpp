#pragma once

// Doubles as Redis 7.0 reads and prints scores and coordinates, whatever the locale of the process.

#include <optional>
#include <string>
#include <string_view>

namespace kiwi {

/// Decimal, hexadecimal or "inf"; no surrounding spaces; not NaN. What overflows, or underflows to 0, is no
/// number.
std::optional<double> parse_double(std::string_view text);
/// For the ends of a range, where Redis takes more: spaces may lead, a NUL ends the text, an empty one is 0,
/// and what is out of range is infinite or 0.
std::optional<double> parse_double_leniently(std::string_view text);
/// As parse_double(), and throws a CommandError.
double to_double(std::string_view text, std::string_view error = "ERR value is not a valid float");

/// As "%.17g", which reads back as the same value.
std::string format_double(double value);
/// As "%.*f". Requires at most 17 decimals.
std::string format_fixed(double value, int decimals);

}  // namespace kiwi
