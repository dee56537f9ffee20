// Commands that remove, move or copy whole keys of any type.

#include <limits>

#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

Reply del(ApplyContext& context, const RedisCommand& command) {
  std::int64_t removed = 0;
  for (std::size_t i = 1; i < command.args.size(); ++i)
    removed += context.keys.erase(command.args[i].view()) ? 1 : 0;
  return Reply::of(removed);
}

Reply rename(ApplyContext& context, const RedisCommand& command) {
  const auto from = command.args[1].view();
  const auto to = command.args[2].view();
  auto record = context.keys.get(from);
  if (!record)
    return errors::no_such_key();
  if (from != to) {
    context.keys.erase(from);
    context.keys.put(to, std::move(*record));
  }
  return Reply::ok();
}

Reply renamenx(ApplyContext& context, const RedisCommand& command) {
  if (!context.keys.meta(command.args[1].view()))
    return errors::no_such_key();
  if (context.keys.meta(command.args[2].view()))
    return Reply::of(0);
  rename(context, command);
  return Reply::of(1);
}

/// There is one database, number 0.
Reply copy(ApplyContext& context, const RedisCommand& command) {
  const auto& args = command.args;
  bool replace = false;
  for (std::size_t i = 3; i < args.size(); ++i) {
    if (is_word(args[i].view(), "replace")) {
      replace = true;
    } else if (is_word(args[i].view(), "db") && i + 1 < args.size()) {
      const auto number = parse_integer(args[++i].view());
      if (!number)
        return errors::not_an_integer();
      if (*number > std::numeric_limits<std::int32_t>::max() ||
          *number < std::numeric_limits<std::int32_t>::min())
        return Reply::error("ERR value is out of range, value must between -2147483648 and 2147483647");
      if (*number != 0)
        return Reply::error("ERR DB index is out of range");
    } else {
      return errors::syntax();
    }
  }
  const auto from = args[1].view();
  const auto to = args[2].view();
  if (from == to)
    return Reply::error("ERR source and destination objects are the same");
  auto record = context.keys.get(from);
  if (!record || (!replace && context.keys.meta(to)))
    return Reply::of(0);
  context.keys.put(to, std::move(*record));
  return Reply::of(1);
}

Reply flush(ApplyContext& context, const RedisCommand& command) {
  const auto& args = command.args;
  if (args.size() > 2 ||
      (args.size() == 2 && !is_word(args[1].view(), "sync") && !is_word(args[1].view(), "async")))
    return errors::syntax();
  context.keys.erase_all();
  return Reply::ok();
}

}  // namespace

std::span<const CommandSpec> key_write_commands() {
  static constexpr CommandSpec kCommands[] = {
      {.name = "del",
       .arity = -2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = -1,
       .key_step = 1,
       .flags = kFlagWrite,
       .categories = "@keyspace @write @slow",
       .summary = "Removes keys.",
       .since = "1.0.0",
       .group = "generic",
       .complexity = "O(N) with N the number of keys",
       .arguments = "key:key*",
       .key_flags = "RM delete",
       .tips = "request_policy:multi_shard response_policy:agg_sum",
       .write = del},
      {.name = "unlink",
       .arity = -2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = -1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagFast,
       .categories = "@keyspace @write @fast",
       .summary = "Removes keys; their bytes are cleaned up later.",
       .since = "4.0.0",
       .group = "generic",
       .complexity = "O(N) with N the number of keys",
       .arguments = "key:key*",
       .key_flags = "RM delete",
       .tips = "request_policy:multi_shard response_policy:agg_sum",
       .write = del},
      {.name = "rename",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagWrite,
       .categories = "@keyspace @write @slow",
       .summary = "Gives a key another name, replacing what has that name.",
       .since = "1.0.0",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key newkey#1:key",
       .key_flags = "RW access delete;OW update",
       .write = rename},
      {.name = "renamenx",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagWrite | kFlagFast,
       .categories = "@keyspace @write @fast",
       .summary = "Gives a key another name if nothing has that name yet.",
       .since = "1.0.0",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key newkey#1:key",
       .key_flags = "RW access delete;OW insert",
       .write = renamenx},
      {.name = "copy",
       .arity = -3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@keyspace @write @slow",
       .summary = "Copies the value of one key to another.",
       .since = "6.2.0",
       .group = "generic",
       .complexity = "O(1) for strings",
       .arguments = "source:key destination#1:key destination-db:integer?=DB replace?=REPLACE",
       .key_flags = "RO access;OW update",
       .write = copy},
      {.name = "flushall",
       .arity = -1,
       .place = CommandPlace::write,
       .flags = kFlagWrite,
       .categories = "@keyspace @write @slow @dangerous",
       .summary = "Removes all keys.",
       .since = "1.0.0",
       .group = "server",
       .complexity = "O(N) with N the number of keys",
       .arguments = "async:oneof?[async=ASYNC@4.0.0 sync=SYNC@6.2.0]",
       .tips = "request_policy:all_shards response_policy:all_succeeded",
       .write = flush},
      {.name = "flushdb",
       .arity = -1,
       .place = CommandPlace::write,
       .flags = kFlagWrite,
       .categories = "@keyspace @write @slow @dangerous",
       .summary = "Removes all keys of the database; there is only one.",
       .since = "1.0.0",
       .group = "server",
       .complexity = "O(N) with N the number of keys",
       .arguments = "async:oneof?[async=ASYNC@4.0.0 sync=SYNC@6.2.0]",
       .tips = "request_policy:all_shards response_policy:all_succeeded",
       .write = flush},
  };
  return kCommands;
}

}  // namespace kiwi
