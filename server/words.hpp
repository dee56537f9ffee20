#pragma once

// The names that a client gives itself and its library.

#include <cstddef>
#include <string>
#include <string_view>

namespace kiwi {

/// Longest name that a client may give itself or its library; Redis has no such limit, but everything that a
/// connection holds is bounded here (rule 10).
inline constexpr std::size_t kMaxNameBytes = 1024;
/// Is `text` fit for a client's name and the like: printable ASCII without blanks, not too long? The error
/// begins with `what`, and is empty when it is fit.
std::string name_error(std::string_view text, std::string_view what);

}  // namespace kiwi
