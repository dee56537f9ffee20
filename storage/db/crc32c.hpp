#pragma once

// CRC32C (Castagnoli), the checksum of RocksDB's MANIFEST.

#include <cstdint>
#include <string_view>

namespace kiwi::storage {

/// Of what has the checksum `before`, followed by `bytes`. `before` is 0 at the beginning.
std::uint32_t crc32c(std::uint32_t before, std::string_view bytes);

}  // namespace kiwi::storage
