#include "node/os/trim_pace.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace kiwi {
namespace {

using Looks = std::vector<int>;

/// Which of so many looks at a process of this size ask.
Looks asking(TrimPace& pace, std::uint64_t mebibytes, int looks) {
  Looks found;
  for (int look = 0; look < looks; ++look)
    if (pace.due(mebibytes << 20))
      found.push_back(look);
  return found;
}

TEST(TrimPace, ASmallProcessNeverAsks) {
  TrimPace pace;
  EXPECT_EQ(asking(pace, 511, 100), Looks{});
}

TEST(TrimPace, ALargeOneThatStaysAsksEverMoreRarelyButNeverStops) {
  TrimPace pace;
  EXPECT_EQ(asking(pace, 800, 200), (Looks{0, 1, 3, 7, 15, 31, 63, 123, 183}));
}

TEST(TrimPace, GrowthByAQuarterBeginsAnewThoughItCameInSteps) {
  TrimPace pace;
  asking(pace, 800, 64);
  EXPECT_EQ(asking(pace, 900, 4), Looks{});
  EXPECT_EQ(asking(pace, 1001, 4), (Looks{0, 1, 3}));
}

TEST(TrimPace, ASecondPeakIsMeasuredFromWhatWasLeftOfTheFirst) {
  TrimPace pace;
  asking(pace, 2000, 64);
  EXPECT_EQ(asking(pace, 100, 1), Looks{});
  EXPECT_EQ(asking(pace, 1000, 4), (Looks{0, 1, 3}));
}

}  // namespace
}  // namespace kiwi
