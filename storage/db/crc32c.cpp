#include "storage/db/crc32c.hpp"

#include <isa-l/crc.h>

#include <climits>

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

}  // namespace kiwi::storage
