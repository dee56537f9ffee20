#include "statemachine/commands/common/double_text.hpp"

#include <cerrno>
#include <charconv>
#include <clocale>
#include <cmath>
#include <cstdlib>
#include <iterator>

#include "statemachine/commands/common/arguments.hpp"

namespace kiwi {
namespace {

struct LeadingDouble {
  double value;
  std::size_t length;
  bool out_of_range;
};

/// std::from_chars has another grammar, and gives no value for what is out of range.
LeadingDouble leading_double(std::string_view text) {
  static const locale_t kPlainLocale = newlocale(LC_ALL_MASK, "C", nullptr);
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const double value = strtod_l(terminated.c_str(), &end, kPlainLocale);
  return {value, static_cast<std::size_t>(end - terminated.c_str()),
          errno == ERANGE && (std::isinf(value) || value == 0)};
}

std::string double_chars(double value, std::chars_format format, int precision) {
  char buffer[336];  // a sign, 309 digits, a point and 17 decimals
  return {buffer, std::to_chars(buffer, std::end(buffer), value, format, precision).ptr};
}

}  // namespace

std::optional<double> parse_double(std::string_view text) {
  if (text.empty() || text.front() <= ' ')
    return std::nullopt;
  const auto read = leading_double(text);
  if (read.length != text.size() || read.out_of_range || std::isnan(read.value))
    return std::nullopt;
  return read.value;
}

std::optional<double> parse_double_leniently(std::string_view text) {
  text = text.substr(0, text.find('\0'));
  const auto read = leading_double(text);
  if (read.length != text.size() || std::isnan(read.value))
    return std::nullopt;
  return read.value;
}

double to_double(std::string_view text, std::string_view error) {
  const auto value = parse_double(text);
  if (!value)
    fail(std::string(error));
  return *value;
}

std::string format_double(double value) { return double_chars(value, std::chars_format::general, 17); }

std::string format_fixed(double value, int decimals) {
  return double_chars(value, std::chars_format::fixed, decimals);
}

}  // namespace kiwi
