#pragma once

// Bounds-checked reading of bytes that a client made up.

#include <cstddef>
#include <cstdint>
#include <exception>
#include <string>
#include <string_view>

#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi::rdb {

/// The bytes are not what their format allows.
struct Malformed : std::exception {
  explicit Malformed(const char* literal) : reason(literal) {}
  const char* what() const noexcept override { return reason; }
  const char* reason;
};

inline void require(bool condition, const char* otherwise) {
  if (!condition)
    throw Malformed(otherwise);
}

/// Takes the lowest `bits` bits as a number in two's complement.
constexpr std::int64_t sign_extended(std::uint64_t number, std::size_t bits) {
  return static_cast<std::int64_t>(number << (64 - bits)) >> (64 - bits);
}

inline void append_little_endian(std::string& out, std::uint64_t number, std::size_t bytes) {
  for (std::size_t i = 0; i < bytes; ++i) out.push_back(static_cast<char>(number >> (8 * i)));
}

/// Numbers take from 1 to 8 bytes. To read beyond the end throws Malformed.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : bytes_(bytes) {}

  std::size_t position() const { return position_; }
  std::size_t left() const { return bytes_.size() - position_; }

  std::string_view take(std::uint64_t count) {
    require(count <= left(), "the data end too early");
    position_ += count;
    return bytes_.substr(position_ - count, count);
  }
  std::uint8_t byte() { return static_cast<std::uint8_t>(take(1)[0]); }
  std::uint64_t big_endian(std::size_t bytes) { return read_big_endian(take(bytes), bytes); }
  std::uint64_t little_endian(std::size_t bytes) {
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < bytes; ++i) number |= std::uint64_t{byte()} << (8 * i);
    return number;
  }
  /// A signed little-endian integer, as the text that it stands for.
  std::string decimal(std::size_t bytes) {
    return std::to_string(sign_extended(little_endian(bytes), 8 * bytes));
  }

 private:
  std::string_view bytes_;
  std::size_t position_ = 0;
};

}  // namespace kiwi::rdb
