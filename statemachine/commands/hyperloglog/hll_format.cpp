#include "statemachine/commands/hyperloglog/hll_format.hpp"

#include <algorithm>
#include <cstring>

#include "statemachine/transaction/command_error.hpp"

namespace kiwi::hll {
namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr std::size_t kEncodingAt = 4;
constexpr std::size_t kCountAt = 8;
constexpr char kDense = 0;
constexpr char kSparse = 1;

constexpr std::size_t kMostShortZeros = 64;
constexpr std::size_t kMostEqualRanks = 4;
constexpr std::uint8_t kMostSparseRank = 32;

constexpr std::uint64_t kRunsPerStep = 8;

[[noreturn]] void fail_corrupt() { throw CommandError("INVALIDOBJ Corrupted HLL object detected"); }

std::uint32_t read_group(const char* group) {
  const auto byte = [group](int i) -> std::uint32_t { return static_cast<std::uint8_t>(group[i]); };
  return byte(0) | byte(1) << 8 | byte(2) << 16;
}

constexpr std::size_t shift_in_group(std::size_t index) { return index % 4 * 6; }

std::uint8_t rank_in_group(std::uint32_t group, std::size_t index) {
  return static_cast<std::uint8_t>(group >> shift_in_group(index) & 63);
}

struct Run {
  std::uint8_t rank = 0;
  std::size_t length = 0;  // in registers
  std::size_t bytes = 1;
};

Run run_at(std::string_view value, std::size_t at) {
  if (at >= value.size())
    fail_corrupt();
  const std::size_t code = static_cast<std::uint8_t>(value[at]);
  if (code >= 0x80)
    return {static_cast<std::uint8_t>((code >> 2 & 31) + 1), (code & 3) + 1};
  if (code < 0x40)
    return {0, code + 1};
  if (at + 1 == value.size())
    fail_corrupt();
  return {0, ((code & 63) << 8 | static_cast<std::uint8_t>(value[at + 1])) + 1, 2};
}

/// Requires that one run can hold them. Nothing for no registers.
std::string encode_run(std::uint8_t rank, std::size_t length) {
  if (length == 0)
    return {};
  const auto n = length - 1;
  if (rank != 0)
    return {static_cast<char>(0x80 | (rank - 1u) << 2 | n)};
  if (length <= kMostShortZeros)
    return {static_cast<char>(n)};
  return {static_cast<char>(0x40 | n >> 8), static_cast<char>(n)};
}

/// Joins neighbours of one rank after a change. The bytes are those of Redis only with its number of tries.
void join_runs(std::string& value, std::size_t at, Budget& budget) {
  const auto has_rank = [&](std::size_t i) { return static_cast<std::uint8_t>(value[i]) >= 0x80; };
  for (int tries = 0; tries < 5 && at + 1 < value.size(); ++tries) {
    const auto left = run_at(value, at);
    const auto right = left.rank != 0 && has_rank(at + 1) ? run_at(value, at + 1) : Run{};
    if (right.rank != 0 && right.rank == left.rank && left.length + right.length <= kMostEqualRanks) {
      budget.work_on_bytes(value.size());
      value.replace(at, 2, encode_run(left.rank, left.length + right.length));
    } else {
      at += left.bytes;
    }
  }
}

/// Nothing: the value must become dense for it.
std::optional<bool> raise_sparse(std::string& value, Observation seen, Budget& budget) {
  if (seen.rank > kMostSparseRank)
    return std::nullopt;
  auto previous = kHeaderBytes;
  auto at = kHeaderBytes;
  auto before = seen.index;  // the registers from the run's first one up to the one that is seen
  auto run = run_at(value, at);
  while (before >= run.length) {
    before -= run.length;
    previous = at;
    at += run.bytes;
    run = run_at(value, at);
  }
  budget.work(at / kRunsPerStep);
  if (run.rank >= seen.rank)
    return false;
  const auto runs =
      encode_run(run.rank, before) + encode_run(seen.rank, 1) + encode_run(run.rank, run.length - before - 1);
  if (runs.size() > run.bytes && value.size() + runs.size() - run.bytes > kMostSparseBytes)
    return std::nullopt;
  budget.work_on_bytes(value.size());
  value.replace(at, run.bytes, runs);
  join_runs(value, previous, budget);
  return true;
}

void merge_dense(Registers& registers, std::string_view value) {
  for (std::size_t first = 0; first < kRegisters; first += 4) {
    const auto group = read_group(value.data() + group_offset(first));
    for (std::size_t i = 0; i < 4; ++i)
      registers[first + i] = std::max(registers[first + i], rank_in_group(group, i));
  }
}

void merge_sparse(Registers& registers, std::string_view value) {
  std::size_t index = 0;
  for (auto at = kHeaderBytes; index < kRegisters || at < value.size();) {
    const auto run = run_at(value, at);
    if (run.length > kRegisters - index)
      fail_corrupt();
    for (auto i = index; run.rank != 0 && i < index + run.length; ++i)
      registers[i] = std::max(registers[i], run.rank);
    index += run.length;
    at += run.bytes;
  }
}

}  // namespace

bool is_valid(std::string_view header, std::uint64_t size) {
  if (header.size() < kHeaderBytes || !header.starts_with(kMagic))
    return false;
  return header[kEncodingAt] == kSparse || (header[kEncodingAt] == kDense && size == kDenseBytes);
}

bool is_dense(std::string_view header) { return header[kEncodingAt] == kDense; }

std::optional<std::int64_t> cached_count(std::string_view header) {
  std::int64_t count = 0;
  std::memcpy(&count, header.data() + kCountAt, sizeof count);
  return count < 0 ? std::nullopt : std::optional(count);
}

void mark_count_stale(std::string& header) { header[kHeaderBytes - 1] |= '\x80'; }

std::string empty_value() {
  std::string value(kMagic);
  value.resize(kHeaderBytes);
  value[kEncodingAt] = kSparse;
  return value + encode_run(0, kRegisters);
}

void merge_into(Registers& registers, std::string_view value, Budget& budget) {
  budget.work(kPassSteps);
  if (is_dense(value))
    merge_dense(registers, value);
  else
    merge_sparse(registers, value);
}

void make_dense(std::string& value, Budget& budget) {
  if (is_dense(value))
    return;
  Registers registers{};
  merge_into(registers, value, budget);
  value.resize(kHeaderBytes);
  value.resize(kDenseBytes);
  value[kEncodingAt] = kDense;
  for (std::size_t i = 0; i < kRegisters; ++i)
    if (registers[i] != 0)
      raise_in_group(value.data() + group_offset(i), {i, registers[i]});
}

bool raise(std::string& value, Observation seen, Budget& budget) {
  budget.work(1);
  if (!is_dense(value)) {
    if (const auto raised = raise_sparse(value, seen, budget))
      return *raised;
    make_dense(value, budget);
  }
  return raise_in_group(value.data() + group_offset(seen.index), seen);
}

bool raise_in_group(char* group, Observation seen) {
  auto bits = read_group(group);
  const auto old = rank_in_group(bits, seen.index);
  if (old >= seen.rank)
    return false;
  bits += static_cast<std::uint32_t>(seen.rank - old) << shift_in_group(seen.index);
  for (std::size_t i = 0; i < kGroupBytes; ++i) group[i] = static_cast<char>(bits >> (8 * i));
  return true;
}

}  // namespace kiwi::hll
