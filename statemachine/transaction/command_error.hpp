#pragma once

#include <exception>
#include <string>
#include <string_view>
#include <utility>

namespace kiwi {

inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";

/// Ends a command with an error reply, and undoes what the command changed. `text` begins with the code:
/// "ERR ...", "WRONGTYPE ...".
struct CommandError : std::exception {
  explicit CommandError(std::string error) : text(std::move(error)) {}
  const char* what() const noexcept override { return text.c_str(); }
  std::string text;
};

}  // namespace kiwi
