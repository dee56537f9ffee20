#pragma once

// INFO's `used_memory`. To ask malloc for it stops every thread that allocates (trim_pace.hpp), so an answer
// is given again for a while: the longer it took, the longer.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <utility>

namespace kiwi {

/// One thread.
class HeapGauge {
 public:
  using Time = std::chrono::steady_clock::time_point;

  /// An answer stays for so many times what it took, but no longer than kOldest.
  static constexpr int kKeptTimes = 2000;
  static constexpr std::chrono::seconds kOldest{60};

  HeapGauge(std::function<std::uint64_t()> measure, std::function<Time()> now)
      : measure_(std::move(measure)), now_(std::move(now)) {}

  std::uint64_t bytes() {
    const Time begin = now_();
    if (begin >= stale_at_) {
      bytes_ = measure_();
      const Time end = now_();
      stale_at_ = end + std::min<Time::duration>((end - begin) * kKeptTimes, kOldest);
    }
    return bytes_;
  }

 private:
  std::function<std::uint64_t()> measure_;
  std::function<Time()> now_;
  std::uint64_t bytes_ = 0;
  Time stale_at_ = Time::min();
};

}  // namespace kiwi
