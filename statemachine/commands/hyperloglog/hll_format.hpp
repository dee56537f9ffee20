#pragma once

// A HyperLogLog as a string, byte for byte as Redis writes it.
//
//   value:   "HYLL" | u8 0 (dense) or 1 (sparse) | 3 unused bytes | le64 cached count | registers
//            The count is stale if its highest bit is set.
//   dense:   groups of four registers, each a le24 with the first register in its lowest six bits
//   sparse:  runs that cover all registers, each one of
//              00nnnnnn            n + 1 zeros
//              01nnnnnn nnnnnnnn   n + 1 zeros
//              1rrrrrnn            n + 1 registers of rank r + 1
//
// Users can store any bytes. A function that takes a `value` requires that is_valid() holds for it, and
// throws Redis' INVALIDOBJ error if it meets runs that do not fit.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "statemachine/commands/hyperloglog/hll_estimate.hpp"
#include "statemachine/transaction/budget.hpp"

namespace kiwi::hll {

inline constexpr std::size_t kHeaderBytes = 16;
inline constexpr std::size_t kGroupBytes = 3;
inline constexpr std::size_t kDenseBytes = kHeaderBytes + kRegisters / 4 * kGroupBytes;
/// A sparse value that would grow beyond it becomes dense. The default of Redis' hll-sparse-max-bytes.
inline constexpr std::size_t kMostSparseBytes = 3000;
/// What the budget charges for going through all registers.
inline constexpr std::uint64_t kPassSteps = kRegisters / 16;

/// `header`: the first bytes of a string of `size` bytes.
bool is_valid(std::string_view header, std::uint64_t size);
/// These take the header of a valid value, or all of it.
bool is_dense(std::string_view header);
std::optional<std::int64_t> cached_count(std::string_view header);
void mark_count_stale(std::string& header);

std::string empty_value();
/// Raises each of `registers` to that of `value`.
void merge_into(Registers& registers, std::string_view value, Budget& budget);
void make_dense(std::string& value, Budget& budget);
/// False: the register was at least as high. Leaves the cached count as it is.
bool raise(std::string& value, Observation seen, Budget& budget);

/// To raise a register of a dense value without the rest of it: where its group lies, and the change of it.
constexpr std::size_t group_offset(std::size_t index) { return kHeaderBytes + index / 4 * kGroupBytes; }
bool raise_in_group(char* group, Observation seen);

}  // namespace kiwi::hll
