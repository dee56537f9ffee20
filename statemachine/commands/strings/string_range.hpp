#pragma once

#include <algorithm>
#include <cstdint>

#include "statemachine/commands/common/arguments.hpp"

namespace kiwi {

/// As rank_range(), for the bytes or bits of a string: there an end before the first one means the first one.
inline RankRange string_range(std::int64_t start, std::int64_t end, std::uint64_t size) {
  return rank_range(start, std::max(end, -static_cast<std::int64_t>(size)), size);
}

}  // namespace kiwi
