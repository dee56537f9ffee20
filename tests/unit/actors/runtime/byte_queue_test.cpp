// Bytes in at the back, out at the front.

#include "actors/runtime/byte_queue.hpp"

#include <gtest/gtest.h>

namespace kiwi::test {
namespace {

TEST(ByteQueue, BytesLeaveInTheOrderTheyCame) {
  ByteQueue queue;
  queue.push("abc");
  queue.pop(1);
  queue.back() += "de";
  EXPECT_EQ(queue.front(), "bcde");
  queue.pop(4);
  EXPECT_TRUE(queue.empty());
}

// A client that asks on and on over a slow line: there is always something left to send.
TEST(ByteQueue, AQueueThatIsNeverEmptyKeepsNoMemoryOfWhatHasLeft) {
  ByteQueue queue;
  const std::string part(10'000, 'x');
  queue.push("first");
  for (int i = 0; i < 10'000; ++i) {
    queue.push(part);
    queue.pop(part.size());
  }
  EXPECT_EQ(queue.size(), 5u);
  EXPECT_LT(queue.capacity(), 8 * ByteQueue::kKept);
}

TEST(ByteQueue, AnEmptyOneGivesALargeBufferBack) {
  ByteQueue queue;
  queue.push(std::string(10 << 20, 'x'));
  queue.pop(queue.size());
  EXPECT_LE(queue.capacity(), ByteQueue::kKept);
}

}  // namespace
}  // namespace kiwi::test
