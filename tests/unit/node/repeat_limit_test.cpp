#include "node/repeat_limit.hpp"

#include <gtest/gtest.h>

namespace kiwi {
namespace {

TEST(RepeatLimit, AFloodIsCutCountedAndHidesNoOtherCause) {
  RepeatLimit limit;
  const RepeatLimit::Time begin;
  std::uint64_t written = 0;
  for (int port = 0; port < 500; ++port)
    written += limit.admit("event=peer_dropped addr=h:" + std::to_string(port) + " reason=a", begin);
  EXPECT_EQ(written, RepeatLimit::kLinesPerWindow);
  EXPECT_TRUE(limit.admit("event=peer_dropped addr=h:1 reason=b", begin));
  EXPECT_TRUE(limit.end_windows(begin + RepeatLimit::kWindow - std::chrono::seconds(1)).empty());

  const auto ended = limit.end_windows(begin + RepeatLimit::kWindow);
  ASSERT_EQ(ended.size(), 1u);
  EXPECT_EQ(ended[0].event, "peer_dropped");
  EXPECT_EQ(ended[0].count, 500 - written);
  EXPECT_TRUE(limit.admit("event=peer_dropped addr=h:1 reason=a", begin + RepeatLimit::kWindow));
}

TEST(RepeatLimit, LinesThatAllDifferAreLimitedByTheirEvent) {
  RepeatLimit limit;
  std::uint64_t written = 0;
  for (std::size_t length = 1; length <= 1000; ++length)
    written += limit.admit("event=peer_refused reason=" + std::string(length, 'x'), {});
  EXPECT_EQ(written, RepeatLimit::kMaxKinds + RepeatLimit::kLinesPerWindow);
  EXPECT_TRUE(limit.admit("event=disk_room state=low", {}));
}

}  // namespace
}  // namespace kiwi
