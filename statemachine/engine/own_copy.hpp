#pragma once

// A payload that a generation keeps, in memory of its own.

#include <algorithm>
#include <memory>
#include <string_view>

#include "messages/bytes.hpp"

namespace kiwi {

/// As `copy = Bytes::copy_of(bytes.view())`. Where the sizes are equal and nobody shares `copy`, its memory
/// is used again: to free and to allocate 1 KiB costs more than to copy it. Requires `copy` to be empty or
/// to lie in memory that was not made const, as that of Bytes::copy_of, and that no other thread makes a
/// Bytes of it meanwhile, unless it has one.
inline void assign_own_copy(Bytes& copy, const Bytes& bytes) {
  if (copy.size() != bytes.size() || &copy == &bytes || copy.owner().use_count() != 1) {
    copy = Bytes::copy_of(bytes.view());
    return;
  }
  // use_count() orders nothing. To take a share and let it go does: the write below then comes after all
  // that other threads read through theirs.
  std::shared_ptr<const void>(copy.owner()).reset();
  // Not std::ranges::copy, which GCC 12 does byte by byte here.
  std::copy_n(bytes.view().data(), bytes.size(), const_cast<char*>(copy.view().data()));
}

}  // namespace kiwi
