// A generation grows in small steps, and goes in small steps.

#include <gtest/gtest.h>

#include "statemachine/engine/old_generations.hpp"

namespace kiwi {
namespace {

TEST(Generation, FindsEveryKeyWhereItWasPutWhileItGrows) {
  Generation generation;
  std::vector<const Generation::Entry*> added;
  for (int i = 0; i < 20'000; ++i) {
    const auto key = std::to_string(i);
    ASSERT_EQ(generation.find(data_format::key_hash(key), key), nullptr);
    added.push_back(&generation.add(data_format::key_hash(key), key));
  }
  for (const auto* entry : added) ASSERT_EQ(generation.find(entry->hash, entry->key), entry);
}

TEST(Generation, TellsKeysWithOneHashApart) {
  constexpr auto kHash = ~std::uint64_t{0};  // the last place of the last shard: the search wraps
  Generation generation;
  for (int i = 0; i < 100; ++i) generation.add(kHash, std::to_string(i));
  for (const auto& entry : generation.entries()) EXPECT_EQ(generation.find(kHash, entry.key), &entry);
  EXPECT_EQ(generation.find(kHash, "another"), nullptr);
}

class OldGenerationsTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kMostBytes = 1000;

  /// One that takes two steps to destroy.
  std::weak_ptr<Generation> add(std::uint64_t bytes) {
    auto generation = std::make_shared<Generation>();
    for (std::size_t i = 0; i < 2 * OldGenerations::kEntriesPerStep; ++i) generation->add(i, "key");
    generation->bytes = bytes;
    old_.add(generation, kMostBytes);
    return generation;
  }

  OldGenerations old_;
};

TEST_F(OldGenerationsTest, OneThatEndsEarlyDoesNotDestroyTheOneBeforeAtOnce) {
  const auto large = add(900);
  const auto small = add(100);
  old_.destroy_some();
  EXPECT_FALSE(large.expired());
  old_.destroy_some();
  EXPECT_TRUE(large.expired());
  old_.destroy_some();
  EXPECT_FALSE(small.expired());
  old_.destroy_some();
  EXPECT_TRUE(small.expired());
  old_.destroy_some();
}

TEST_F(OldGenerationsTest, BeyondTheBoundOfMemoryOnlyTheNewestStays) {
  const auto first = add(1);
  const auto second = add(kMostBytes + 1);
  EXPECT_TRUE(first.expired());
  EXPECT_FALSE(second.expired());
}

TEST_F(OldGenerationsTest, SmallOnesDoNotPileUp) {
  const auto first = add(1);
  for (std::size_t i = 1; i < OldGenerations::kMost; ++i) add(1);
  EXPECT_FALSE(first.expired());
  add(1);
  EXPECT_TRUE(first.expired());
}

TEST_F(OldGenerationsTest, ACommandWithManyKeysDestroysAsMany) {
  const auto old = add(1);
  old_.destroy_some(2 * OldGenerations::kEntriesPerStep);
  EXPECT_TRUE(old.expired());
}

TEST_F(OldGenerationsTest, DeadlinesGoInStepsToo) {
  const auto old = add(1).lock();
  for (std::uint64_t i = 0; i < old->size(); ++i) old->added_deadlines[0].emplace(100 + i, "key");
  old_.destroy_some();
  EXPECT_EQ(old->added_deadlines[0].size(), OldGenerations::kEntriesPerStep);
}

}  // namespace
}  // namespace kiwi
