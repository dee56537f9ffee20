#include "server/words.hpp"

#include <algorithm>

namespace kiwi {

std::string name_error(std::string_view text, std::string_view what) {
  if (!std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; }))
    return "ERR " + std::string(what) + " cannot contain spaces, newlines or special characters.";
  if (text.size() > kMaxNameBytes)
    return "ERR " + std::string(what) + " cannot be longer than " + std::to_string(kMaxNameBytes) + " bytes";
  return {};
}

}  // namespace kiwi
