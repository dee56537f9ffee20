#pragma once

// The bytes of a string, however it is stored.

#include <optional>
#include <string_view>

#include "statemachine/transaction/transaction.hpp"

namespace kiwi {

/// The whole value. Nothing: there is no such key. Throws WRONGTYPE.
std::optional<Bytes> read_string(Transaction& tx, std::string_view key);

}  // namespace kiwi
