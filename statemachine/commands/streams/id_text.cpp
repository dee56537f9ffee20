#include "statemachine/commands/streams/id_text.hpp"

#include <algorithm>
#include <charconv>

#include "statemachine/commands/common/arguments.hpp"

namespace kiwi {
namespace {

constexpr std::size_t kLongestIdText = 127;

/// Unlike in other integers, Redis allows blanks, a '+' and zeros before the number.
std::optional<std::uint64_t> parse_id_part(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\n\v\f\r")));
  if (text.starts_with('+'))
    text.remove_prefix(1);
  std::uint64_t part = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), part);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(part) : std::nullopt;
}

}  // namespace

std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t sequence) {
  if (text.size() > kLongestIdText)
    return std::nullopt;
  const auto dash = text.find('-');
  const auto first = parse_id_part(text.substr(0, dash));
  const auto second = dash == std::string_view::npos ? sequence : parse_id_part(text.substr(dash + 1));
  return first && second ? std::optional(StreamId{*first, *second}) : std::nullopt;
}

StreamId to_stream_id(std::string_view text, std::uint64_t sequence) {
  const auto id = parse_stream_id(text, sequence);
  if (!id)
    fail("ERR Invalid stream ID specified as stream command argument");
  return *id;
}

StreamId to_stream_bound(std::string_view text, std::uint64_t sequence) {
  if (text == "-")
    return {};
  return text == "+" ? StreamId::max() : to_stream_id(text, sequence);
}

StreamId to_stream_range_start(std::string_view text) {
  const auto id = text.starts_with('(') ? to_stream_id(text.substr(1)).next() : to_stream_bound(text);
  if (!id)
    fail("ERR invalid start ID for the interval");
  return *id;
}

StreamId to_stream_range_end(std::string_view text) {
  const auto id = text.starts_with('(') ? to_stream_id(text.substr(1), StreamId::kMaxPart).previous()
                                        : to_stream_bound(text, StreamId::kMaxPart);
  if (!id)
    fail("ERR invalid end ID for the interval");
  return *id;
}

}  // namespace kiwi
