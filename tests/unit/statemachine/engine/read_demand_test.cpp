// When a node counts as one that is read.

#include "statemachine/engine/read_demand.hpp"

#include <gtest/gtest.h>

namespace kiwi {
namespace {

void sees(ReadDemand& demand, int queries, int entries) {
  for (int i = 0; i < queries; ++i) demand.query();
  for (int i = 0; i < entries; ++i) demand.entry();
}

TEST(ReadDemand, ALookNowAndThenAmongManyWritesIsNoReading) {
  ReadDemand demand;
  for (int second = 0; second < 100; ++second) {
    sees(demand, 0, 20'000);
    sees(demand, 1, 0);
    EXPECT_FALSE(demand.is_read());
  }
}

TEST(ReadDemand, ALongPastOfWritesDoesNotHideTheReadersThatComeNow) {
  ReadDemand demand;
  sees(demand, 0, 10'000'000);
  sees(demand, 1001, 0);
  EXPECT_TRUE(demand.is_read());
}

TEST(ReadDemand, ALongPastOfReadsIsForgottenWhenOnlyWritesCome) {
  ReadDemand demand;
  sees(demand, 10'000'000, 999'999);
  EXPECT_TRUE(demand.is_read());
  sees(demand, 0, 1);
  EXPECT_FALSE(demand.is_read());
}

}  // namespace
}  // namespace kiwi
