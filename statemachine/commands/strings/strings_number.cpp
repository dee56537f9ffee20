// Commands that change a string in place: counters, APPEND, SETRANGE. The deadline of the key stays.

#include <cmath>
#include <limits>

#include "messages/limits.hpp"
#include "statemachine/commands/common/float_text.hpp"
#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

void put_changed(Transaction& tx, std::string_view key, Record record, StringEncoding encoding,
                 std::string value) {
  record.meta.encoding = encoding;
  record.payload = Bytes(std::move(value));
  tx.put(key, std::move(record));
}

Reply add(Transaction& tx, std::string_view key, std::int64_t delta) {
  auto record = tx.get(key);
  std::int64_t value = 0;
  if (record) {
    if (record->meta.type != ValueType::string)
      return errors::wrong_type();
    const auto parsed = parse_integer(record->payload.view());
    if (!parsed)
      return errors::not_an_integer();
    value = *parsed;
  }
  if (__builtin_add_overflow(value, delta, &value))
    return Reply::error("ERR increment or decrement would overflow");
  put_changed(tx, key, record.value_or(Record{}), StringEncoding::automatic, std::to_string(value));
  return Reply::of(value);
}

Reply incr(Transaction& tx, const RedisCommand& command) { return add(tx, command.args[1].view(), 1); }
Reply decr(Transaction& tx, const RedisCommand& command) { return add(tx, command.args[1].view(), -1); }
Reply incrby(Transaction& tx, const RedisCommand& command) {
  const auto delta = parse_integer(command.args[2].view());
  return delta ? add(tx, command.args[1].view(), *delta) : errors::not_an_integer();
}
Reply decrby(Transaction& tx, const RedisCommand& command) {
  const auto delta = parse_integer(command.args[2].view());
  if (!delta)
    return errors::not_an_integer();
  if (*delta == std::numeric_limits<std::int64_t>::min())
    return Reply::error("ERR decrement would overflow");
  return add(tx, command.args[1].view(), -*delta);
}

Reply incrbyfloat(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  auto record = tx.get(key);
  if (record && record->meta.type != ValueType::string)
    return errors::wrong_type();
  const auto value = record ? parse_float(record->payload.view()) : 0.0L;
  const auto delta = parse_float(command.args[2].view());
  if (!value || !delta)
    return Reply::error("ERR value is not a valid float");
  const auto sum = *value + *delta;
  if (std::isnan(sum) || std::isinf(sum))
    return Reply::error("ERR increment would produce NaN or Infinity");
  auto text = format_float(sum);
  put_changed(tx, key, record.value_or(Record{}), StringEncoding::text, text);
  return Reply::bulk(std::move(text));
}

Reply append(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  const auto tail = command.args[2].view();
  auto record = tx.get(key);
  if (record && record->meta.type != ValueType::string)
    return errors::wrong_type();
  const auto encoding = record ? StringEncoding::raw : StringEncoding::automatic;
  const auto old_bytes = record ? record->payload.size() : 0;
  if (old_bytes + tail.size() > kMaxStringBytes)
    return errors::string_too_long();
  std::string value;
  value.reserve(old_bytes + tail.size());
  if (record)
    value.append(record->payload.view());
  value.append(tail);
  const auto size = static_cast<std::int64_t>(value.size());
  put_changed(tx, key, record.value_or(Record{}), encoding, std::move(value));
  return Reply::of(size);
}

Reply setrange(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  const auto part = command.args[3].view();
  const auto offset = parse_integer(command.args[2].view());
  if (!offset)
    return errors::not_an_integer();
  if (*offset < 0)
    return Reply::error("ERR offset is out of range");
  auto record = tx.get(key);
  if (record && record->meta.type != ValueType::string)
    return errors::wrong_type();
  const auto old_bytes = record ? record->payload.size() : 0;
  if (part.empty())
    return Reply::of(static_cast<std::int64_t>(old_bytes));
  const auto begin = static_cast<std::uint64_t>(*offset);
  if (begin > kMaxStringBytes || begin + part.size() > kMaxStringBytes)
    return errors::string_too_long();
  auto value = record ? record->payload.str() : std::string();
  value.resize(std::max<std::size_t>(value.size(), begin + part.size()), '\0');
  value.replace(begin, part.size(), part);
  const auto size = static_cast<std::int64_t>(value.size());
  put_changed(tx, key, record.value_or(Record{}), StringEncoding::raw, std::move(value));
  return Reply::of(size);
}

}  // namespace

std::span<const CommandSpec> number_commands() {
  static constexpr CommandSpec kCommands[] = {
      {.name = "incr",
       .arity = 2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Raises the integer stored at a key by one.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RW access update",
       .handler = incr},
      {.name = "decr",
       .arity = 2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Lowers the integer stored at a key by one.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RW access update",
       .handler = decr},
      {.name = "incrby",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Raises the integer stored at a key by a given amount.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key increment:integer",
       .key_flags = "RW access update",
       .handler = incrby},
      {.name = "decrby",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Lowers the integer stored at a key by a given amount.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key decrement:integer",
       .key_flags = "RW access update",
       .handler = decrby},
      {.name = "incrbyfloat",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Raises the number stored at a key by a given fraction.",
       .since = "2.6.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key increment:double",
       .key_flags = "RW access update",
       .handler = incrbyfloat},
      {.name = "append",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Adds text to the end of a string; a missing key counts as empty.",
       .since = "2.0.0",
       .group = "string",
       .complexity = "O(N) with N the length of the resulting string",
       .arguments = "key:key value:string",
       .key_flags = "RW insert",
       .handler = append},
      {.name = "setrange",
       .arity = 4,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Overwrites a part of a string, filling a gap with zero bytes.",
       .since = "2.2.0",
       .group = "string",
       .complexity = "O(N) with N the length of the resulting string",
       .arguments = "key:key offset:integer value:string",
       .key_flags = "RW update",
       .handler = setrange},
  };
  return kCommands;
}

}  // namespace kiwi
