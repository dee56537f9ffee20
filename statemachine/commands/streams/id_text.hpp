#pragma once

// The IDs of stream entries as clients write them: "MS-SEQUENCE", or "MS" alone. The to_ functions throw a
// CommandError with Redis' text.

#include <cstdint>
#include <optional>
#include <string_view>

#include "statemachine/types/stream_id.hpp"

namespace kiwi {

/// `sequence` completes an ID that has none.
std::optional<StreamId> parse_stream_id(std::string_view text, std::uint64_t sequence = 0);
StreamId to_stream_id(std::string_view text, std::uint64_t sequence = 0);
/// Also takes "-" and "+", for the smallest and the greatest ID.
StreamId to_stream_bound(std::string_view text, std::uint64_t sequence = 0);
/// The first and the last ID inside a range. A '(' excludes the ID after it.
StreamId to_stream_range_start(std::string_view text);
StreamId to_stream_range_end(std::string_view text);

}  // namespace kiwi
