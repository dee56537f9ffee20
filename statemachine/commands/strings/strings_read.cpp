// Commands that read strings.

#include <algorithm>

#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/common/reply_budget.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/strings/lcs.hpp"

namespace kiwi {
namespace {

Reply get(Transaction& tx, const RedisCommand& command) {
  const auto record = tx.get(command.args[1].view());
  if (!record)
    return Reply::nil();
  if (record->meta.type != ValueType::string)
    return errors::wrong_type();
  return Reply::bulk(record->payload);
}

Reply mget(Transaction& tx, const RedisCommand& command) {
  std::vector<Reply> values;
  values.reserve(command.args.size() - 1);
  ReplyBudget budget;
  for (std::size_t i = 1; i < command.args.size(); ++i) {
    const auto record = tx.get(command.args[i].view());
    const bool is_string = record && record->meta.type == ValueType::string;
    values.push_back(is_string ? Reply::bulk(record->payload) : Reply::nil());
    if (!budget.take(values.back().text.size()))
      return budget.error();
  }
  return Reply::array(std::move(values));
}

Reply strlen(Transaction& tx, const RedisCommand& command) {
  const auto meta = tx.meta(command.args[1].view());
  if (!meta)
    return Reply::of(0);
  if (meta->type != ValueType::string)
    return errors::wrong_type();
  return Reply::of(static_cast<std::int64_t>(meta->payload_bytes));
}

Reply getrange(Transaction& tx, const RedisCommand& command) {
  auto start = parse_integer(command.args[2].view());
  auto end = parse_integer(command.args[3].view());
  if (!start || !end)
    return errors::not_an_integer();
  const auto record = tx.get(command.args[1].view());
  if (!record)
    return Reply::bulk(Bytes());
  if (record->meta.type != ValueType::string)
    return errors::wrong_type();
  const auto size = static_cast<std::int64_t>(record->payload.size());
  if (*start < 0 && *end < 0 && *start > *end)
    return Reply::bulk(Bytes());
  // Below zero counts from the end; what still lies outside is cut off.
  const auto first = std::max<std::int64_t>(0, *start < 0 ? size + *start : *start);
  const auto last = std::min(size - 1, std::max<std::int64_t>(0, *end < 0 ? size + *end : *end));
  if (size == 0 || first > last)
    return Reply::bulk(Bytes());
  const auto part = record->payload.view().substr(static_cast<std::size_t>(first),
                                                  static_cast<std::size_t>(last - first + 1));
  return Reply::bulk(record->payload.window(part));
}

}  // namespace

std::span<const CommandSpec> string_read_commands() {
  static constexpr CommandSpec kCommands[] = {
      {.name = "get",
       .arity = 2,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagReadonly | kFlagFast,
       .categories = "@read @string @fast",
       .summary = "Reads the string stored at a key.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO access",
       .handler = get},
      {.name = "mget",
       .arity = -2,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = -1,
       .key_step = 1,
       .flags = kFlagReadonly | kFlagFast,
       .categories = "@read @string @fast",
       .summary = "Reads the strings stored at several keys.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(N) with N the number of keys",
       .arguments = "key:key*",
       .key_flags = "RO access",
       .tips = "request_policy:multi_shard",
       .handler = mget},
      {.name = "strlen",
       .arity = 2,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagReadonly | kFlagFast,
       .categories = "@read @string @fast",
       .summary = "Tells the length of a string.",
       .since = "2.2.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO",
       .handler = strlen},
      {.name = "getrange",
       .arity = 4,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@read @string @slow",
       .summary = "Reads a part of a string, by first and last position.",
       .since = "2.4.0",
       .group = "string",
       .complexity = "O(N) with N the length of the stored string",
       .arguments = "key:key start:integer end:integer",
       .key_flags = "RO access",
       .handler = getrange},
      {.name = "substr",
       .arity = 4,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@read @string @slow",
       .summary = "Reads a part of a string; the old name of GETRANGE.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(N) with N the length of the stored string",
       .arguments = "key:key start:integer end:integer",
       .key_flags = "RO access",
       .deprecated_since = "2.0.0",
       .replaced_by = "`GETRANGE`",
       .handler = getrange},
      {.name = "lcs",
       .arity = -3,
       .place = CommandPlace::read,
       .first_key = 1,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@read @string @slow",
       .summary = "Finds the longest subsequence that two strings share.",
       .since = "7.0.0",
       .group = "string",
       .complexity = "O(N*M) with N and M the lengths of the two strings",
       .arguments = "key1:key key2:key len?=LEN idx?=IDX len:integer?=MINMATCHLEN withmatchlen?=WITHMATCHLEN",
       .key_flags = "RO access",
       .handler = lcs},
  };
  return kCommands;
}

}  // namespace kiwi
