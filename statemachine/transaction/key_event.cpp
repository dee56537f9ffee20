#include "statemachine/transaction/key_event.hpp"

namespace kiwi {
namespace {

/// What 'A' stands for.
constexpr std::uint64_t kAllClasses = event_bit('n') - 1;

}  // namespace

std::optional<std::uint64_t> parse_keyspace_events(std::string_view letters) {
  std::uint64_t setting = 0;
  for (const char letter : letters) {
    if (letter != 'A' && kEventLetters.find(letter) == std::string_view::npos)
      return std::nullopt;
    setting |= letter == 'A' ? kAllClasses : event_bit(letter);
  }
  return setting;
}

std::string keyspace_events_text(std::uint64_t setting) {
  const bool all = (setting & kAllClasses) == kAllClasses;
  std::string text = all ? "A" : "";
  for (const char letter : kEventLetters)
    if ((setting & event_bit(letter) & (all ? ~kAllClasses : setting)) != 0)
      text += letter;
  return text;
}

std::uint64_t add_key_event(std::uint64_t setting, EventClass kind, std::string_view event,
                            std::uint8_t database, std::string_view key,
                            std::vector<PublishedMessage>& messages) {
  if ((setting & event_bit(static_cast<char>(kind))) == 0)
    return 0;
  std::uint64_t bytes = 0;
  const auto add = [&](std::string_view space, std::string_view name, std::string_view payload) {
    auto channel = std::string(space) + std::to_string(database) + "__:" + std::string(name);
    bytes += kMessageOverheadBytes + channel.size() + payload.size();
    messages.push_back({Index(), Bytes::copy_of(channel), Bytes::copy_of(payload)});
  };
  if ((setting & event_bit('K')) != 0)
    add("__keyspace@", key, event);
  if ((setting & event_bit('E')) != 0)
    add("__keyevent@", event, key);
  return bytes;
}

}  // namespace kiwi
