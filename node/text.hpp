#pragma once

// Text that people type, and text that is shown to them.

#include <string>
#include <string_view>

namespace kiwi {

inline std::string trim_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const auto begin = text.find_first_not_of(kBlanks);
  if (begin == std::string_view::npos)
    return {};
  return std::string(text.substr(begin, text.find_last_not_of(kBlanks) - begin + 1));
}

/// Of ASCII letters, whatever the locale.
inline std::string lower_case(std::string text) {
  for (char& c : text)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
  return text;
}

/// With \xHH for each control character, so that it is one line and commands no terminal.
inline std::string printable(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string shown;
  for (const char c : text) {
    const auto code = static_cast<unsigned char>(c);
    if (code < 0x20 || code == 0x7f)
      shown += {'\\', 'x', kDigits[code / 16], kDigits[code % 16]};
    else
      shown += c;
  }
  return shown;
}

}  // namespace kiwi
