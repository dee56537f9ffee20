#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/apply_effects.hpp"

namespace kiwi {

/// The classes of Redis' keyspace notifications, by their letters in notify-keyspace-events.
enum class EventClass : char {
  generic = 'g',
  string = '$',
  list = 'l',
  set = 's',
  hash = 'h',
  zset = 'z',
  stream = 't',
  expired = 'x',
  new_key = 'n',
};

/// Bit i of a setting of notify-keyspace-events stands for letter i. Part of the format. K and E choose the
/// channels; no event has class e or d.
inline constexpr std::string_view kEventLetters = "g$lshzxetdnKE";
constexpr std::uint64_t event_bit(char letter) { return std::uint64_t{1} << kEventLetters.find(letter); }

/// Nothing: it has a letter that is not supported.
std::optional<std::uint64_t> parse_keyspace_events(std::string_view letters);
std::string keyspace_events_text(std::uint64_t setting);

inline constexpr std::uint64_t kMessageOverheadBytes = 160;

/// Appends the messages that `setting` asks for. Gives about how much memory they take.
std::uint64_t add_key_event(std::uint64_t setting, EventClass kind, std::string_view event,
                            std::uint8_t database, std::string_view key,
                            std::vector<PublishedMessage>& messages);

}  // namespace kiwi
