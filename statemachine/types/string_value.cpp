#include "statemachine/types/string_value.hpp"

#include <utility>

namespace kiwi {

std::optional<Bytes> read_string(Transaction& tx, std::string_view key) {
  auto record = tx.get(key);
  if (!record)
    return std::nullopt;
  if (record->meta.type != ValueType::string)
    throw CommandError(std::string(kWrongType));
  return std::move(record->payload);
}

}  // namespace kiwi
