#pragma once

// The formats in which Redis packs many short elements into one string.
//
//   listpack:  le32 bytes | le16 count | for each: encoding and data | their size, to be read backwards | ff
//   ziplist:   le32 bytes | le32 offset of the last | le16 count | for each: size of the one before |
//              encoding and data | ff
//   intset:    le32 width | le32 count | ascending signed integers of that width
//   zipmap:    u8 count | for each: length | field | length | u8 padding | value | padding | ff
//
// A count that does not fit is 65535, or 254 in a zipmap.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/commands/common/working_memory.hpp"

namespace kiwi::rdb {

enum class Packing : std::uint8_t { listpack, ziplist, intset, zipmap };

/// All elements, integers as text. `memory` holds them. Throws Malformed.
std::vector<std::string> unpack(Packing packing, std::string_view bytes, WorkingMemory& memory);

class ListpackWriter {
 public:
  void add(std::string_view text);
  /// Takes `bits` as two's complement.
  void add_integer(std::uint64_t bits);
  std::string finish() const;

 private:
  void end_element(std::size_t begin);

  std::string elements_;
  std::uint64_t count_ = 0;
};

}  // namespace kiwi::rdb
