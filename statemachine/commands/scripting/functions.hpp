#pragma once

#include <string_view>

namespace kiwi {

/// In the system database: a hash from the name of a function library to its text.
inline constexpr std::string_view kLibrariesKey = "libraries";

}  // namespace kiwi
