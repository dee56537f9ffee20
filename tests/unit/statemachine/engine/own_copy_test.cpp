// A payload's memory is used again, but never under somebody who still has the old value.

#include "statemachine/engine/own_copy.hpp"

#include "tests/unit/statemachine/machine_fixture.hpp"

namespace kiwi::test {
namespace {

TEST(OwnCopy, MemoryThatNobodySharesIsWrittenOver) {
  auto copy = Bytes::copy_of("old");
  const void* const memory = copy.view().data();
  assign_own_copy(copy, Bytes::copy_of("new"));
  EXPECT_EQ(copy.view(), "new");
  EXPECT_EQ(copy.view().data(), memory);
}

TEST(OwnCopy, WhoSharesTheOldValueKeepsIt) {
  auto copy = Bytes::copy_of("old");
  const auto part = copy.window(copy.view().substr(1));
  assign_own_copy(copy, Bytes::copy_of("new"));
  EXPECT_EQ(copy.view(), "new");
  EXPECT_EQ(part.view(), "ld");
}

TEST(OwnCopy, TakesEverySizeAndKeepsNoOtherBufferAlive) {
  Bytes copy;
  for (const std::string_view text : {"", "a", "b", "longer", "short", "", ""}) {
    const auto buffer = Bytes::copy_of("around " + std::string(text));
    assign_own_copy(copy, buffer.window(buffer.view().substr(7)));
    EXPECT_EQ(copy.view(), text);
    EXPECT_EQ(buffer.owner().use_count(), 1);
  }
}

using ValueThatIsReplaced = MachineTest;

TEST_F(ValueThatIsReplaced, StaysWhatItWasInAReplyThatIsNotSentYet) {
  write("SET key one");
  const auto waiting = machine.ask(machine.now_ms, {"GET", "key"});
  EXPECT_EQ(write("GETSET key two"), "\"one\"");
  EXPECT_EQ(write("SET key six GET"), "\"two\"");
  write("SET key ten");
  EXPECT_EQ(show(waiting.reply), "\"one\"");
  EXPECT_EQ(read("GET key"), "\"ten\"");
}

}  // namespace
}  // namespace kiwi::test
