#pragma once

// Generations that nobody looks into any more, destroyed a few entries at a time. A whole one takes up to
// 100 ms, in which nothing is applied and other threads wait for malloc. There can be several: a snapshot or
// a flush ends a generation early, while much of the last old one is left.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "statemachine/engine/generation.hpp"

namespace kiwi {

/// One thread at a time (Overlay).
class OldGenerations {
 public:
  static constexpr std::size_t kMost = 4;
  static constexpr std::size_t kEntriesPerStep = 4;

  OldGenerations() { generations_.reserve(kMost + 1); }

  /// Earlier ones are destroyed at once, oldest first, while there are more than kMost in all or they took
  /// more than `most_bytes` together when they were whole. Allocates nothing.
  void add(std::shared_ptr<Generation> generation, std::uint64_t most_bytes);
  /// One step, in the oldest: kEntriesPerStep, or `at_least` entries. If that is also the one that was added
  /// last, `last_look` sees each before it goes.
  void destroy_some(std::size_t at_least = 0,
                    const std::function<void(const Generation::Entry&)>& last_look = {});

 private:
  std::uint64_t bytes() const;

  std::vector<std::shared_ptr<Generation>> generations_;  // oldest first
};

}  // namespace kiwi
