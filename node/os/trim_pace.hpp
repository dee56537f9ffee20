#pragma once

// When a node asks malloc how much of its heap is free. malloc walks over all free blocks for that, and every
// thread that allocates waits: 30 ms in a process of 770 MB. So it is asked soon after the process has grown,
// which may be a peak that passes, and ever more rarely while it does not.

#include <algorithm>
#include <cstdint>

namespace kiwi {

/// Counts looks, which come at even distances. One thread.
class TrimPace {
 public:
  /// A busy node takes 300 MB. A smaller process than this never asks.
  static constexpr std::uint64_t kLargeBytes = 512ull << 20;
  /// Between two questions, at most.
  static constexpr std::uint32_t kMostLooks = 60;

  /// One look at the size of the process. True: ask now.
  bool due(std::uint64_t resident_bytes) {
    least_bytes_ = std::min(least_bytes_, resident_bytes);
    if (resident_bytes < kLargeBytes)
      return false;
    if (resident_bytes > least_bytes_ + least_bytes_ / 4) {
      least_bytes_ = resident_bytes;
      distance_ = 1;
    } else if (++looks_ < distance_) {
      return false;
    } else {
      distance_ = std::min(2 * distance_, kMostLooks);
    }
    looks_ = 0;
    return true;
  }

 private:
  std::uint64_t least_bytes_ = 0;  // since it last grew by a quarter
  std::uint32_t distance_ = 1;     // in looks, from the last question to the next
  std::uint32_t looks_ = 0;        // since the last question
};

}  // namespace kiwi
