#pragma once

// How soon a leader's entries are committed and applied, beside how soon its own disk has them. While that is
// nearly the same, new entries may wait for the answers to those before (Core::gather_rounds) without waiting
// long.

#include <algorithm>
#include <chrono>

namespace kiwi {

class RoundPace {
 public:
  using Time = std::chrono::microseconds;
  /// So much later than on the own disk is soon in any case.
  static constexpr Time kSoon{1000};

  /// Entries were durable here so long after they left, and committed; and applied so long after that.
  void durable(Time after) { mix(durable_, after); }
  void committed(Time after) { mix(committed_, after); }
  void applied(Time after) { mix(applied_, after); }

  /// Nothing was seen yet: false.
  bool answers_soon() const {
    return committed_.count() != 0 && committed_ + applied_ - durable_ <= std::max(durable_, kSoon);
  }

 private:
  /// A moving average over about eight.
  static void mix(Time& average, Time next) {
    average = average.count() == 0 ? next : (7 * average + next + Time(7)) / 8;
  }

  Time durable_{0};
  Time committed_{0};
  Time applied_{0};
};

}  // namespace kiwi
