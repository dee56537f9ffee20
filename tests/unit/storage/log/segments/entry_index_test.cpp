#include "storage/log/segments/entry_index.hpp"

#include <gtest/gtest.h>

namespace kiwi::storage {
namespace {

/// Entries [first, last] of `bytes` each, one behind the other from `begin` on.
void add(EntryIndex& index, std::uint64_t first, std::uint64_t last, std::uint64_t segment,
         std::uint64_t begin, std::uint64_t bytes = 100) {
  for (auto i = first; i <= last; ++i, begin += bytes) {
    index.add(Index(i), segment, begin, begin + bytes);
  }
}

TEST(EntryIndex, FindsTheStretchOfEachEntry) {
  EntryIndex index;
  EXPECT_FALSE(index.oldest_segment());
  add(index, 1, 1000, 4, 512);
  add(index, 1001, 1010, 5, 0);
  for (std::uint64_t i = 1; i <= 1010; ++i) {
    const auto* stretch = index.find(Index(i));
    ASSERT_NE(stretch, nullptr);
    EXPECT_LE(stretch->first, Index(i));
    EXPECT_GE(stretch->last, Index(i));
    EXPECT_EQ(stretch->segment, i <= 1000 ? 4u : 5u);
    EXPECT_LE(stretch->end - stretch->begin, EntryIndex::kStretchBytes);
  }
  EXPECT_EQ(index.find(Index(0)), nullptr);
  EXPECT_EQ(index.find(Index(1011)), nullptr);
  EXPECT_EQ(index.oldest_segment(), 4u);
  EXPECT_FALSE(index.first_gap(Index(0), Index(1010)));
  EXPECT_EQ(index.first_gap(Index(0), Index(1011)), Index(1011));
}

TEST(EntryIndex, WhatWasCutIsNotReadOver) {
  EntryIndex index;
  add(index, 1, 10, 1, 0);
  index.cut_from(Index(6));
  EXPECT_EQ(index.find(Index(6)), nullptr);
  add(index, 6, 8, 1, 1000);
  // Between them in the file lie those that were cut.
  EXPECT_NE(index.find(Index(5)), index.find(Index(6)));
  EXPECT_EQ(index.find(Index(6))->begin, 1000u);
  index.cut_from(Index(6));  // just between two stretches
  add(index, 6, 6, 1, 2000);
  EXPECT_EQ(index.find(Index(6))->begin, 2000u);
  index.cut_from(Index(7));  // nothing is there
  add(index, 7, 7, 1, 2100);
  EXPECT_EQ(index.find(Index(7)), index.find(Index(6)));
}

TEST(EntryIndex, PurgedStretchesGoAsAWhole) {
  EntryIndex index;
  add(index, 1, 10, 1, 0);
  add(index, 11, 20, 2, 0);
  index.purge_to(Index(9));
  EXPECT_EQ(index.oldest_segment(), 1u);
  index.purge_to(Index(10));
  EXPECT_EQ(index.oldest_segment(), 2u);
  EXPECT_FALSE(index.first_gap(Index(10), Index(20)));
  EXPECT_EQ(index.first_gap(Index(9), Index(20)), Index(10));
  index.purge_to(Index(20));
  EXPECT_FALSE(index.oldest_segment());
}

TEST(EntryIndex, GoesOnWithALaterPiece) {
  EntryIndex older, later;
  add(older, 1, 10, 1, 0);
  add(later, 8, 12, 2, 0);
  older.go_on_with(std::move(later), Index(8));
  EXPECT_EQ(older.find(Index(7))->segment, 1u);
  EXPECT_EQ(older.find(Index(8))->segment, 2u);
  EXPECT_FALSE(older.first_gap(Index(0), Index(12)));
  add(older, 13, 13, 2, 500);
  EXPECT_EQ(older.find(Index(13)), older.find(Index(12)));
}

}  // namespace
}  // namespace kiwi::storage
