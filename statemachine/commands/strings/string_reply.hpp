#pragma once

#include <string_view>
#include <utility>

#include "statemachine/types/string_value.hpp"

namespace kiwi {

/// What GET answers, charged to the budget. Throws WRONGTYPE.
inline Reply string_reply(Transaction& tx, std::string_view key) {
  auto value = read_string(tx, key);
  return tx.charged(value ? Reply::bulk(std::move(*value)) : Reply::nil());
}

}  // namespace kiwi
