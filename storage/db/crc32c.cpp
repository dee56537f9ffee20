#include "storage/db/crc32c.hpp"

#include <isa-l/crc.h>

#include <algorithm>
#include <climits>
#include <cstddef>

// RocksDB's own functions, as 7.8 declares them in util/crc32c.h, which is not installed. RocksDB calls them
// by the dynamic linker, which prefers a program's own one of the same name to a library's. Where a later
// RocksDB has others, these are not called, and nothing but the time changes.
namespace rocksdb::crc32c {
__attribute__((visibility("default"))) std::uint32_t Extend(std::uint32_t before, const char* data,
                                                            std::size_t size) {
  return kiwi::storage::crc32c(before, {data, size});
}

__attribute__((visibility("default"))) std::uint32_t Crc32cCombine(std::uint32_t first, std::uint32_t second,
                                                                   std::size_t second_size) {
  return kiwi::storage::crc32c_joined(first, second, second_size);
}
}  // namespace rocksdb::crc32c

namespace kiwi::storage {

namespace {
/// The register of the checksum after `bytes`, without the inversions before and after.
std::uint32_t after(std::uint32_t state, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto part = bytes.substr(0, INT_MAX);
    // It takes a pointer to what it might change, and does not.
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(part.data()));
    state = ::crc32_iscsi(data, static_cast<int>(part.size()), state);
    bytes.remove_prefix(part.size());
  }
  return state;
}
}  // namespace

std::uint32_t crc32c(std::uint32_t before, std::string_view bytes) { return ~after(~before, bytes); }

std::uint32_t crc32c_joined(std::uint32_t first, std::uint32_t second, std::size_t second_size) {
  // What the register holds is linear over GF(2): the first part's share passes through the second as through
  // zeroes.
  static constexpr char kZeroes[32 * 1024] = {};  // a block of RocksDB's log
  for (; second_size > 0; second_size -= std::min(second_size, sizeof kZeroes))
    first = after(first, {kZeroes, std::min(second_size, sizeof kZeroes)});
  return first ^ second;
}

}  // namespace kiwi::storage
