#pragma once

// The arithmetic of a HyperLogLog with the parameters of Redis, so that both count alike.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kiwi::hll {

inline constexpr unsigned kIndexBits = 14;
inline constexpr std::size_t kRegisters = std::size_t{1} << kIndexBits;
/// Each is below 64: the highest rank that it has seen.
using Registers = std::array<std::uint8_t, kRegisters>;

struct Observation {
  std::size_t index = 0;  // of a register
  std::uint8_t rank = 0;  // not 0
};
Observation observe(std::string_view element);

/// The number of different elements, the same on every host. One beyond the range gives its maximum.
std::int64_t estimate(const Registers& registers);

}  // namespace kiwi::hll
