#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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

struct KeyEvent {
  EventClass kind = EventClass::generic;
  std::string_view event;  // a literal
  std::uint8_t database = 0;
  std::string key;
};

}  // namespace kiwi
