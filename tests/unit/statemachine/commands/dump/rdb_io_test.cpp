#include "statemachine/commands/dump/rdb_io.hpp"

#include <gtest/gtest.h>

#include <random>

namespace kiwi::rdb {
namespace {

/// Near a power of two, where encodings change.
std::uint64_t edge_number(std::mt19937_64& random, unsigned bits) {
  const auto power = std::uint64_t{1} << random() % bits;
  return power + random() % 17 - 8;
}

TEST(RdbIo, WhatIsWrittenReadsBack) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2000; ++round) {
    const auto number = edge_number(random, 64);
    const std::string text(edge_number(random, 16) % 40000, static_cast<char>(random()));
    ListpackWriter listpack;
    listpack.add_integer(number);
    listpack.add(text);
    listpack.add_integer(0 - number);
    Budget budget;
    Writer out(budget);
    out.length(number);
    out.string(text);
    out.string(listpack.finish());

    Reader in(out.bytes(), budget);
    WorkingMemory memory(budget);
    ASSERT_EQ(in.length(), number);
    ASSERT_EQ(in.string(), text);
    const std::vector elements{std::to_string(static_cast<std::int64_t>(number)), text,
                               std::to_string(static_cast<std::int64_t>(0 - number))};
    ASSERT_EQ(in.packed(Packing::listpack, memory), elements);
    ASSERT_EQ(in.left(), 0u);
  }
}

TEST(RdbIo, MutatedBytesAreReadOrRejectedAndGiveTheirMemoryBack) {
  using namespace std::string_view_literals;
  const std::pair<Packing, std::string_view> kSamples[] = {
      {Packing::listpack, "\x0c\x0c\0\0\0\x02\0\x81z\x02\x05\x01\xff"sv},
      {Packing::listpack, "\xc3\x0d\x0f\x07\x0f\0\0\0\x04\0\x01\x01\x80\0\0\xff"sv},
      {Packing::ziplist, "\x11\x11\0\0\0\x0d\0\0\0\x02\0\0\x01z\x03\xfe\x80\xff"sv},
      {Packing::intset, "\x0c\x02\0\0\0\x02\0\0\0\xff\xff\x07\0"sv},
      {Packing::zipmap, "\x08\x01\x01k\x01\x01v.\xff"sv},
  };
  std::mt19937_64 random(2);
  for (const auto& [packing, sample] : kSamples) {
    int rejected = 0;
    for (int round = 0; round < 3000; ++round) {
      std::vector<char> bytes(sample.begin(), sample.end());  // of the exact size, for sanitizers
      for (int i = 0; i < round % 3; ++i) bytes[random() % bytes.size()] = static_cast<char>(random());
      Budget budget;
      try {
        WorkingMemory memory(budget);
        const auto elements = Reader({bytes.data(), bytes.size()}, budget).packed(packing, memory);
        ASSERT_TRUE(round % 3 != 0 || elements.size() >= 2);
      } catch (const Malformed& malformed) {
        ASSERT_NE(round % 3, 0) << malformed.reason;
        ++rejected;
      }
      ASSERT_EQ(budget.bytes_left(), kMaxHeldBytes);
    }
    EXPECT_GT(rejected, 500);
  }
}

}  // namespace
}  // namespace kiwi::rdb
