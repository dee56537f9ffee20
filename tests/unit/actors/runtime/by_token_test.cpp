// What waits under numbers that grow.

#include "actors/runtime/by_token.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

namespace kiwi {
namespace {

TEST(ByToken, GivesEachOnce) {
  ByToken<std::string> waiting;
  waiting.add(3, "three");
  waiting.add(7, "seven");
  ASSERT_NE(waiting.find(7), nullptr);
  EXPECT_EQ(*waiting.find(7), "seven");
  EXPECT_EQ(waiting.find(5), nullptr);
  EXPECT_EQ(waiting.take(7), "seven");
  EXPECT_EQ(waiting.take(7), std::nullopt);
  EXPECT_EQ(waiting.find(7), nullptr);
  EXPECT_EQ(waiting.oldest(), "three");
  EXPECT_EQ(waiting.take_oldest(), "three");
  EXPECT_TRUE(waiting.empty());
}

TEST(ByToken, IsAMapInWhateverOrderTheyEnd) {
  ByToken<std::uint64_t> waiting;
  std::map<std::uint64_t, std::uint64_t> model;
  std::mt19937_64 random(1);
  std::uint64_t token = 0;
  for (int step = 0; step < 20'000; ++step) {
    token += 1 + random() % 3;
    waiting.add(token, step);
    model.emplace(token, step);
    for (auto ends = random() % 3; ends > 0 && !model.empty(); --ends) {
      // Mostly the next one, sometimes any, the first of all stays for long.
      const auto asked =
          random() % 8 == 0 ? random() % (token + 2) : std::next(model.begin(), model.size() > 1)->first;
      const auto found = model.extract(asked);
      EXPECT_EQ(waiting.find(asked) != nullptr, !found.empty());
      EXPECT_EQ(waiting.take(asked), found.empty() ? std::nullopt : std::optional(found.mapped()));
    }
    ASSERT_EQ(waiting.size(), model.size());
    if (!model.empty()) {
      ASSERT_EQ(waiting.oldest(), model.begin()->second);
    }
  }
}

}  // namespace
}  // namespace kiwi
