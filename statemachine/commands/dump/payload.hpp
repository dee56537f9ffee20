#pragma once

// What DUMP and FUNCTION DUMP give.
//
//   payload:  content | le16 RDB version | le64 CRC-64/Jones of all before it

#include <string>
#include <string_view>

#include "statemachine/commands/dump/rdb_io.hpp"

namespace kiwi::rdb {

/// `out` has the content.
std::string finish_payload(Writer& out);
/// Throws CommandError.
std::string_view checked_content(std::string_view payload);

}  // namespace kiwi::rdb
