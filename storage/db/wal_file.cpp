#include "storage/db/wal_file.hpp"

#include "storage/db/crc32c.hpp"
#include "storage/fs/little_endian.hpp"

namespace kiwi::storage {
namespace {

constexpr std::uint8_t kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4;

/// Masked as RocksDB stores it.
std::uint32_t masked_crc(std::string_view type_and_payload) {
  const auto plain = crc32c(0, type_and_payload);
  return ((plain >> 15) | (plain << 17)) + 0xa282ead8u;
}

}  // namespace

std::uint64_t skip_block_filler(std::uint64_t offset) {
  const auto left = kWalBlockBytes - offset % kWalBlockBytes;
  return left < kWalHeaderBytes ? offset + left : offset;
}

std::optional<WalFile::Fragment> WalFile::fragment_at(std::uint64_t offset, std::string& why) const {
  if (offset + kWalHeaderBytes > bytes_.size()) {
    why = "incomplete header";
    return std::nullopt;
  }
  const char* header = bytes_.data() + offset;
  const auto length = load_little<std::uint16_t>(header + 4);
  const auto type = static_cast<std::uint8_t>(header[6]);
  if (type < kFull || type > kLast) {
    why = type == 0 && length == 0 ? "zeroes" : "unknown record type " + std::to_string(type);
    return std::nullopt;
  }
  if (offset + kWalHeaderBytes + length > bytes_.size()) {
    why = "record longer than the file";
    return std::nullopt;
  }
  const auto checked = bytes_.substr(offset + 6, 1u + length);
  if (masked_crc(checked) != load_little<std::uint32_t>(header)) {
    why = "checksum mismatch";
    return std::nullopt;
  }
  return Fragment{type, offset + kWalHeaderBytes + length};
}

std::optional<WalRecord> WalFile::record_at(std::uint64_t offset, std::string& why) const {
  why.clear();
  auto at = skip_block_filler(offset);
  if (at >= bytes_.size()) {
    return std::nullopt;
  }
  WalRecord record;
  for (bool first = true;; first = false) {
    const auto fragment = fragment_at(skip_block_filler(at), why);
    if (!fragment) {
      return std::nullopt;
    }
    const bool begins = fragment->type == kFull || fragment->type == kFirst;
    if (begins != first) {
      why = first ? "a record without its beginning" : "a record without its end";
      return std::nullopt;
    }
    at = fragment->end;
    if (fragment->type == kFull || fragment->type == kLast) {
      break;
    }
  }
  record.end = at;
  return record;
}

bool WalFile::any_record_behind(std::uint64_t from) const {
  std::string why;
  for (auto at = from; at + kWalHeaderBytes <= bytes_.size(); ++at) {
    const auto type = static_cast<std::uint8_t>(bytes_[at + 6]);
    // No fragment crosses the end of a block. In random bytes that spares most of the checksums.
    const auto end = at % kWalBlockBytes + kWalHeaderBytes + load_little<std::uint16_t>(&bytes_[at + 4]);
    if ((type == kFull || type == kFirst) && end <= kWalBlockBytes && fragment_at(at, why)) {
      return true;
    }
  }
  return false;
}

}  // namespace kiwi::storage
