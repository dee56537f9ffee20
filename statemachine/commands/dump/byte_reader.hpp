#pragma once

// Bounds-checked reading of bytes that a client made up.

#include <cstddef>
#include <cstdint>
#include <exception>
#include <string>
#include <string_view>
#include <utility>

#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi::rdb {

/// The bytes are not what their format allows.
struct Malformed : std::exception {
  explicit Malformed(const char* literal) : reason(literal) {}
  const char* what() const noexcept override { return reason; }
  const char* reason;
};

/// The bytes may be right, but Kiwi cannot hold what they stand for.
struct Unsupported : Malformed {
  using Malformed::Malformed;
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

/// Bytes that are not in memory all at once.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  /// Drops the first `passed` bytes of what it gave last. Gives at least `count` of those that follow, or all
  /// if they are fewer. They last until the next call.
  virtual std::string_view advance(std::size_t passed, std::size_t count) = 0;
};

/// Numbers take from 1 to 8 bytes. To read beyond the end throws Malformed.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : bytes_(bytes) {}
  /// What take() gives then lasts until the next read only. `source` must outlive it.
  explicit ByteReader(ByteSource& source) : source_(&source) {}

  std::size_t position() const { return passed_ + position_; }
  /// Of those in memory.
  std::size_t left() const { return bytes_.size() - position_; }
  /// Throws if it is known by now that take() would.
  void expect(std::uint64_t count) const { require(source_ != nullptr || count <= left(), kEndsEarly); }
  /// Tells the source that all before position() is passed.
  void release() { fetch(0); }

  std::string_view take(std::uint64_t count) {
    if (count > left())
      fetch(count);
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
  static constexpr const char* kEndsEarly = "the data end too early";

  void fetch(std::uint64_t count) {
    if (source_ != nullptr) {
      bytes_ = source_->advance(position_, count);
      passed_ += std::exchange(position_, 0);
    }
    require(count <= left(), kEndsEarly);
  }

  std::string_view bytes_;
  std::size_t position_ = 0;  // in bytes_
  ByteSource* source_ = nullptr;
  std::size_t passed_ = 0;  // before bytes_
};

}  // namespace kiwi::rdb
