#include "embedding/memory_shares.hpp"

#include <gtest/gtest.h>

#include "embedding/check_options.hpp"
#include "embedding/os/memory_limit.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kMebibyte = 1u << 20;

NodeOptions with_memory(std::uint64_t memory_bytes, std::uint64_t cache_bytes = 0) {
  NodeOptions o;
  o.dir = "d";
  o.memory_bytes = memory_bytes;
  o.cache_bytes = cache_bytes;
  return o;
}

/// When every part of a leader of three is full.
std::uint64_t most_taken(const NodeOptions& o) {
  const auto s = memory_shares(o);
  return kProgramBytes + total_cache_bytes(o) + 6 * s.write_buffer + s.cached_entries + s.lagging_entries +
         s.applying_entries + 2 * s.follower_window + 2 * s.commands_in_flight + s.waiting_input +
         s.query_buffers + 2 * s.replies + s.subscriber_output;
}

TEST(MemoryShares, TheyAddUpToTheBound) {
  for (std::uint64_t memory = 96 * kMebibyte; memory <= 1ull << 40; memory += memory / 3)
    for (const std::uint64_t cache : {std::uint64_t{0}, kMebibyte, memory - 72 * kMebibyte}) {
      const auto o = with_memory(memory, cache);
      ASSERT_EQ(check_options(o, OptionNames::members), "");
      EXPECT_LE(most_taken(o), memory) << cache;
      EXPECT_GE(most_taken(o), memory - 100) << cache;
    }
}

TEST(MemoryShares, CachesGetWhatIsGivenOrHalfOrAllThatBuffersCannotUse) {
  EXPECT_EQ(total_cache_bytes(with_memory(256 * kMebibyte, 10 * kMebibyte)), 10 * kMebibyte);
  EXPECT_EQ(total_cache_bytes(with_memory(256 * kMebibyte)), 104 * kMebibyte);
  EXPECT_EQ(total_cache_bytes(with_memory(16'384 * kMebibyte)), (16'384 - 48 - 3072) * kMebibyte);
  EXPECT_EQ(memory_shares(with_memory(16'384 * kMebibyte)).write_buffer, 256 * kMebibyte);
}

TEST(MemoryShares, WithoutABoundNothingIsLimited) {
  EXPECT_EQ(total_cache_bytes(with_memory(0)), default_cache_bytes(memory_limit_bytes()));
  EXPECT_EQ(memory_shares(with_memory(0, kMebibyte)).write_buffer, MemoryShares::kUnlimited);
}

TEST(MemoryShares, ABoundThatIsTooSmallIsToldWhatItNeeds) {
  EXPECT_EQ(check_options(with_memory(256), OptionNames::flags),
            "--memory is 256 bytes, and must be at least 96 MiB: 48 MiB for the program, 24 MiB for buffers "
            "and 24 MiB for caches");
  EXPECT_EQ(check_options(with_memory(256 * kMebibyte, 200 * kMebibyte), OptionNames::members),
            "memory_bytes is 256 MiB, and must be at least 272 MiB: 48 MiB for the program, 24 MiB for "
            "buffers and 200 MiB for cache_bytes");
  EXPECT_NE(check_options(with_memory(96 * kMebibyte - 1), OptionNames::flags), "");
}

}  // namespace
}  // namespace kiwi
