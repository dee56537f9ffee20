#pragma once

#include <cstddef>

#include "messages/bytes.hpp"

namespace kiwi {

/// Asks the CPU for what is touched when a value is shared, read or let go: its beginning, and its reference
/// count. Requires bytes at the end of a shared array, as those of Bytes::copy_of: libstdc++ puts the control
/// block behind it.
///
/// Always inlined: g++ 12 finds that a function which only prefetches has no effect, and drops its calls.
[[gnu::always_inline]] inline void prefetch_value(const Bytes& value) {
  constexpr std::size_t kControlBlockBytes = 32;
  if (value.empty())
    return;
  const auto* begin = value.view().data();
  __builtin_prefetch(begin);
  __builtin_prefetch(begin + value.size());
  __builtin_prefetch(begin + value.size() + kControlBlockBytes - 1);
}

}  // namespace kiwi
