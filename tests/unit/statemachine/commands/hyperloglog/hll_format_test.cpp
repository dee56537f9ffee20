#include "statemachine/commands/hyperloglog/hll_format.hpp"

#include <gtest/gtest.h>

#include <limits>
#include <random>

#include "statemachine/transaction/command_error.hpp"

namespace kiwi::hll {
namespace {

Registers registers_of(std::string_view value) {
  Budget budget;
  Registers registers{};
  merge_into(registers, value, budget);
  return registers;
}

/// Near each other and of few ranks, so that runs are split and joined.
Observation crowded_observation(std::mt19937_64& random, std::size_t among) {
  const auto index = (kRegisters - among / 2 + random() % among) % kRegisters;
  return {index, static_cast<std::uint8_t>(1 + random() % (random() % 500 == 0 ? 51 : 3))};
}

TEST(HllFormat, HoldsTheHighestRankOfEachRegisterInBothEncodings) {
  int dense = 0;
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    std::mt19937_64 random(seed);
    Budget budget;
    auto value = empty_value();
    Registers model{};
    const auto among = std::size_t{16} << seed % 11;
    for (auto left = random() % 3000; left > 0; --left) {
      const auto seen = crowded_observation(random, among);
      ASSERT_EQ(raise(value, seen, budget), seen.rank > model[seen.index]) << seed;
      model[seen.index] = std::max(model[seen.index], seen.rank);
      ASSERT_TRUE(is_valid(value, value.size()) && (is_dense(value) || value.size() <= kMostSparseBytes));
    }
    dense += is_dense(value) ? 1 : 0;
    ASSERT_TRUE(registers_of(value) == model) << seed;
    make_dense(value, budget);
    ASSERT_TRUE(registers_of(value) == model) << seed;
  }
  EXPECT_GT(dense, 5);
  EXPECT_LT(dense, 55);
}

TEST(HllFormat, ACorruptValueIsRejectedOrBehavesAsAnIntactOne) {
  int rejected = 0;
  int accepted = 0;
  for (std::uint64_t seed = 0; seed < 1500; ++seed) {
    std::mt19937_64 random(seed);
    Budget budget;
    auto value = empty_value();
    for (auto left = random() % 60; left > 0; --left) raise(value, crowded_observation(random, 200), budget);
    if (seed % 8 == 0)
      make_dense(value, budget);
    for (auto left = 1 + random() % 3; left > 0; --left)
      value.replace(random() % (value.size() + 1), random() % 3, random() % 3, static_cast<char>(random()));
    if (!is_valid(value, value.size()))
      continue;
    try {
      const auto seen = crowded_observation(random, 200);
      raise(value, seen, budget);
      const auto registers = registers_of(value);
      ASSERT_GE(registers[seen.index], seen.rank) << seed;
      ASSERT_GT(estimate(registers), 0) << seed;
      ++accepted;
    } catch (const CommandError& error) {
      ASSERT_TRUE(error.text.starts_with("INVALIDOBJ")) << seed;
      ++rejected;
    }
  }
  EXPECT_GT(rejected, 100);
  EXPECT_GT(accepted, 50);
}

TEST(HllEstimate, StaysWithinFourStandardErrors) {
  Registers registers{};
  EXPECT_EQ(estimate(registers), 0);
  std::int64_t added = 0;
  for (std::int64_t count = 1; count <= 1'000'000; count *= 10) {
    for (; added < count; ++added) {
      const auto seen = observe("element " + std::to_string(added));
      registers[seen.index] = std::max(registers[seen.index], seen.rank);
    }
    EXPECT_LE(std::abs(estimate(registers) - count), count * 4 * 81 / 10'000) << count;
  }
}

TEST(HllEstimate, NeverFallsAsRanksRiseAndEndsAtTheLargestInteger) {
  std::int64_t before = 0;
  for (std::uint8_t rank = 1; rank < 64; ++rank) {
    Registers registers{};
    registers.fill(rank);
    EXPECT_GE(estimate(registers), before) << int{rank};
    before = estimate(registers);
  }
  EXPECT_EQ(before, std::numeric_limits<std::int64_t>::max());
}

}  // namespace
}  // namespace kiwi::hll
