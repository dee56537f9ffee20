#pragma once

// CRC32C (Castagnoli), the checksum of RocksDB's write-ahead log. RocksDB uses this one, too, in every
// program that opens a log store (crc32c.cpp): Debian builds it for any x86-64, where its own takes 780 ns
// for 1,100 bytes instead of 45, and it has no setting for this.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kiwi::storage {

/// Of what has the checksum `before`, followed by `bytes`. `before` is 0 at the beginning.
std::uint32_t crc32c(std::uint32_t before, std::string_view bytes);

/// Of two pieces of data behind one another, the second of `second_size` bytes, by the checksum of each.
std::uint32_t crc32c_joined(std::uint32_t first, std::uint32_t second, std::size_t second_size);

}  // namespace kiwi::storage
