#pragma once

// How long ago the source was where the cluster is now, judged by samples of the source's offset.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace kiwi::migration {

class Lag {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// Between samples. Some are missing whenever the importer waits for the cluster.
  static constexpr std::chrono::seconds kPeriod{1};

  /// The cluster is getting the source's state as of `since`.
  explicit Lag(Time since) : reached_(since) {}

  void source_is_at(std::uint64_t offset, Time now) {
    if (ahead_.size() < kMostSamples)
      ahead_.push_back({offset, now});
  }

  /// Counts from when a sample was due after the last one that the cluster has reached.
  Time::duration behind(std::uint64_t committed, Time now) {
    for (; !ahead_.empty() && ahead_.front().offset <= committed; ahead_.pop_front())
      reached_ = ahead_.front().time;
    return std::max(now - reached_ - kPeriod, Time::duration());
  }

 private:
  static constexpr std::size_t kMostSamples = 86400;
  struct Sample {
    std::uint64_t offset;
    Time time;
  };

  std::deque<Sample> ahead_;
  Time reached_;
};

}  // namespace kiwi::migration
