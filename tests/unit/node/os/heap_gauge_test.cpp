#include "node/os/heap_gauge.hpp"

#include <gtest/gtest.h>

namespace kiwi {
namespace {

using namespace std::chrono_literals;

/// Its n-th answer is n.
struct Heap {
  explicit Heap(std::chrono::microseconds takes)
      : gauge(
            [this, takes] {
              now += takes;
              return ++asked;
            },
            [this] { return now; }) {}

  std::uint64_t seen_after(std::chrono::milliseconds pause) {
    now += pause;
    return gauge.bytes();
  }

  HeapGauge::Time now;
  std::uint64_t asked = 0;
  HeapGauge gauge;
};

TEST(HeapGauge, AQuickAnswerIsRenewedSoon) {
  Heap heap(10us);
  EXPECT_EQ(heap.seen_after(0ms), 1u);
  EXPECT_EQ(heap.seen_after(19ms), 1u);
  EXPECT_EQ(heap.seen_after(1ms), 2u);
}

TEST(HeapGauge, ASlowAnswerIsKeptLongerButNotForMoreThanAMinute) {
  Heap heap(500ms);
  EXPECT_EQ(heap.seen_after(0ms), 1u);
  EXPECT_EQ(heap.seen_after(59s), 1u);
  EXPECT_EQ(heap.seen_after(1s), 2u);
}

}  // namespace
}  // namespace kiwi
