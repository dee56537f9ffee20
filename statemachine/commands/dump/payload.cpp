#include "statemachine/commands/dump/payload.hpp"

#include <isa-l/crc64.h>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/dump/rdb_value.hpp"

namespace kiwi::rdb {
namespace {

constexpr std::size_t kVersionBytes = 2;
constexpr std::size_t kChecksumBytes = 8;

/// ISA-L inverts the first and the last value, and Redis does not.
std::uint64_t payload_checksum(std::string_view bytes) {
  return ~crc64_jones_refl(~std::uint64_t{0}, reinterpret_cast<const unsigned char*>(bytes.data()),
                           bytes.size());
}

}  // namespace

std::string finish_payload(Writer& out) {
  out.little_endian(kWrittenVersion, kVersionBytes);
  out.little_endian(payload_checksum(out.bytes()), kChecksumBytes);
  return out.finish();
}

std::string_view checked_content(std::string_view payload) {
  if (payload.size() >= kVersionBytes + kChecksumBytes) {
    ByteReader in(payload);
    const auto content = in.take(payload.size() - kVersionBytes - kChecksumBytes);
    const auto version = in.little_endian(kVersionBytes);
    const auto checksum = payload_checksum(payload.substr(0, in.position()));
    if (version <= kNewestVersion && in.little_endian(kChecksumBytes) == checksum)
      return content;
  }
  fail("ERR DUMP payload version or checksum are wrong");
}

}  // namespace kiwi::rdb
