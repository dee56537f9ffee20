// What is remembered of the database. That it never changes a result is shown by replay_test.cpp.

#include "statemachine/engine/record_cache.hpp"

#include <gtest/gtest.h>

#include <string>

namespace kiwi {
namespace {

using data_format::key_hash;
using data_format::Meta;

void put(RecordCache& cache, const std::string& key, const std::string& payload) {
  cache.put(key_hash(key), key, Meta{}, payload);
}
/// "-": it must be asked for; "none": there is no such key.
std::string known(const RecordCache& cache, const std::string& key) {
  const auto* line = cache.find(key_hash(key), key);
  return line == nullptr ? "-" : line->present ? line->record.payload.str() : "none";
}

TEST(RecordCache, KnowsWhatItWasTold) {
  RecordCache cache(1 << 20);
  EXPECT_EQ(known(cache, "a"), "-");
  put(cache, "a", "1");
  put(cache, "", "no name");
  put(cache, "empty", "");
  cache.put_absent(key_hash("b"), "b");
  EXPECT_EQ(known(cache, "a"), "1");
  EXPECT_EQ(known(cache, ""), "no name");
  EXPECT_EQ(known(cache, "empty"), "");
  EXPECT_EQ(known(cache, "b"), "none");
  put(cache, "b", "2");
  put(cache, "a", "3");
  EXPECT_EQ(known(cache, "b"), "2");
  EXPECT_EQ(known(cache, "a"), "3");
  cache.forget(key_hash("a"), "a");
  EXPECT_EQ(known(cache, "a"), "-");
  cache.clear();
  EXPECT_EQ(known(cache, "b"), "-");
}

TEST(RecordCache, GrowsAndForgetsNothingWhileThereIsRoom) {
  RecordCache cache(16 << 20);
  int there = 0;
  for (int i = 0; i < 20'000; ++i) put(cache, "key" + std::to_string(i), std::to_string(i));
  for (int i = 0; i < 20'000; ++i) there += known(cache, "key" + std::to_string(i)) == std::to_string(i);
  EXPECT_GT(there, 19'500) << "but for a few that share their place with many";
}

TEST(RecordCache, TakesNoMoreMemoryThanItMay) {
  RecordCache cache(1 << 20);
  for (int i = 0; i < 20'000; ++i) {
    put(cache, "key" + std::to_string(i), std::string(i % 4000, 'x'));
    ASSERT_LE(cache.bytes(), 1u << 20);
  }
  EXPECT_GT(cache.bytes(), 900u << 10);
  put(cache, "long", std::string(5000, 'x'));
  EXPECT_EQ(known(cache, "long"), "-");
}

TEST(RecordCache, WhatWasClearedIsDestroyedInPieces) {
  constexpr std::uint64_t kMost = 8 << 20, kPiece = 256 << 10;
  RecordCache cache(kMost);
  for (int i = 0; i < 40'000; ++i) put(cache, "key" + std::to_string(i), std::string(1000, 'x'));
  cache.clear();
  cache.clear();
  auto before = cache.bytes();
  ASSERT_GT(before, kMost - kMost / 8);
  int calls = 0;
  for (; cache.bytes() > 0; ++calls) {
    ASSERT_LT(calls, 100);
    cache.forget(key_hash("other"), "other");
    EXPECT_LE(before - cache.bytes(), kPiece);
    before = cache.bytes();
  }
  EXPECT_GE(calls, 32);
}

TEST(RecordCache, WithoutMemoryItKnowsNothing) {
  RecordCache cache(0);
  put(cache, "a", "1");
  EXPECT_EQ(known(cache, "a"), "-");
  EXPECT_EQ(cache.bytes(), 0u);
}

}  // namespace
}  // namespace kiwi
