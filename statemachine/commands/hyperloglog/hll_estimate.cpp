// The estimator is the improved raw one of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog
// sketches" (arXiv:1702.01284). It uses only operations that IEEE 754 rounds correctly, and each product that
// is added to something is exact, so a fused multiply-add changes nothing either.

#include "statemachine/commands/hyperloglog/hll_estimate.hpp"

#include <bit>
#include <cmath>
#include <cstring>
#include <limits>

namespace kiwi::hll {
namespace {

constexpr unsigned kRankBits = 64 - kIndexBits;

/// Austin Appleby's MurmurHash64A.
std::uint64_t murmur_hash(std::string_view bytes, std::uint64_t seed) {
  static_assert(std::endian::native == std::endian::little);
  constexpr std::uint64_t kFactor = 0xc6a4a7935bd1e995;
  const auto fold = [](std::uint64_t x) { return x ^ (x >> 47); };
  auto hash = seed ^ (bytes.size() * kFactor);
  for (std::uint64_t word = 0; bytes.size() >= sizeof word; bytes.remove_prefix(sizeof word)) {
    std::memcpy(&word, bytes.data(), sizeof word);
    hash = (hash ^ (fold(word * kFactor) * kFactor)) * kFactor;
  }
  if (!bytes.empty()) {
    std::uint64_t tail = 0;
    std::memcpy(&tail, bytes.data(), bytes.size());
    hash = (hash ^ tail) * kFactor;
  }
  return fold(fold(hash) * kFactor);
}

/// The correction for the share `x` of registers that are 0. Requires x < 1.
double sigma(double x) {
  double sum = x;
  for (int k = 0;; ++k) {
    x *= x;
    const double next = sum + x * static_cast<double>(1ull << k);
    if (next == sum)
      return sum;
    sum = next;
  }
}

/// The correction for the share `1 - x` of registers that have the highest rank.
double tau(double x) {
  if (x == 0)
    return 0;
  double sum = 1 - x;
  double weight = 1;
  while (true) {
    x = std::sqrt(x);
    weight /= 2;
    const double next = sum - (1 - x) * (1 - x) * weight;
    if (next == sum)
      return sum / 3;
    sum = next;
  }
}

}  // namespace

Observation observe(std::string_view element) {
  const auto hash = murmur_hash(element, 0xadc83b19);
  const auto zeros = std::countr_zero(hash >> kIndexBits | std::uint64_t{1} << kRankBits);
  return {hash % kRegisters, static_cast<std::uint8_t>(zeros + 1)};
}

std::int64_t estimate(const Registers& registers) {
  constexpr double kAlpha = 0.721347520444481703680;  // 1 / (2 ln 2)
  constexpr double kAll = kRegisters;
  std::array<std::uint32_t, 64> with_rank{};
  for (const auto rank : registers) ++with_rank[rank];
  if (with_rank[0] == kRegisters)
    return 0;
  double sum = kAll * tau(1 - with_rank[kRankBits + 1] / kAll);
  for (auto rank = kRankBits; rank > 0; --rank) sum = (sum + with_rank[rank]) / 2;
  sum += kAll * sigma(with_rank[0] / kAll);
  if (sum == 0 || kAlpha * kAll * kAll / sum >= 0x1p63)
    return std::numeric_limits<std::int64_t>::max();
  const double count = kAlpha * kAll * kAll / sum;
  const auto whole = static_cast<std::int64_t>(count);
  return whole + (count - static_cast<double>(whole) >= 0.5 ? 1 : 0);
}

}  // namespace kiwi::hll
