// SET and its relatives: commands that replace a whole string.

#include "statemachine/commands/common/expiry_option.hpp"
#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

Record string_record(const Bytes& value, std::uint64_t deadline_ms = 0) {
  Record record;
  record.meta.expire_at_ms = deadline_ms;
  record.payload = value;
  return record;
}

struct SetOptions {
  bool only_if_missing = false;
  bool only_if_there = false;
  bool keep_ttl = false;
  bool get = false;
  std::optional<ExpiryOption> expiry;
  std::string_view amount;
};

std::optional<SetOptions> parse_set_options(const RedisCommand& command) {
  SetOptions options;
  for (std::size_t i = 3; i < command.args.size(); ++i) {
    const auto word = command.args[i].view();
    if (is_word(word, "nx") && !options.only_if_there)
      options.only_if_missing = true;
    else if (is_word(word, "xx") && !options.only_if_missing)
      options.only_if_there = true;
    else if (is_word(word, "get"))
      options.get = true;
    else if (is_word(word, "keepttl") && !options.expiry)
      options.keep_ttl = true;
    else if (const auto expiry = expiry_option(word); expiry && !options.keep_ttl &&
                                                      options.expiry.value_or(*expiry) == *expiry &&
                                                      i + 1 < command.args.size()) {
      options.expiry = expiry;
      options.amount = command.args[++i].view();
    } else {
      return std::nullopt;
    }
  }
  return options;
}

Reply set(Transaction& tx, const RedisCommand& command) {
  const auto options = parse_set_options(command);
  if (!options)
    return errors::syntax();
  std::uint64_t deadline_ms = 0;
  if (options->expiry) {
    auto parsed = parse_deadline(options->amount, *options->expiry, tx.now_ms(), command.args[0].view());
    if (parsed.error)
      return *parsed.error;
    deadline_ms = parsed.deadline_ms;
  }
  const auto key = command.args[1].view();
  Reply old = Reply::nil();
  std::optional<Meta> meta;
  if (options->get) {
    if (const auto record = tx.get(key)) {
      if (record->meta.type != ValueType::string)
        return errors::wrong_type();
      meta = record->meta;
      old = Reply::bulk(record->payload);
    }
  } else if (options->only_if_missing || options->only_if_there || options->keep_ttl) {
    meta = tx.meta(key);
  }
  if ((options->only_if_missing && meta) || (options->only_if_there && !meta))
    return old;
  if (options->keep_ttl && meta)
    deadline_ms = meta->expire_at_ms;
  tx.put(key, string_record(command.args[2], deadline_ms));
  return options->get ? old : Reply::ok();
}

Reply setnx(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  if (tx.meta(key))
    return Reply::of(0);
  tx.put(key, string_record(command.args[2]));
  return Reply::of(1);
}

Reply set_with_ttl(Transaction& tx, const RedisCommand& command, TimeUnit unit) {
  auto parsed = parse_deadline(command.args[2].view(), {unit, false}, tx.now_ms(), command.args[0].view());
  if (parsed.error)
    return *parsed.error;
  tx.put(command.args[1].view(), string_record(command.args[3], parsed.deadline_ms));
  return Reply::ok();
}

Reply setex(Transaction& tx, const RedisCommand& command) {
  return set_with_ttl(tx, command, TimeUnit::seconds);
}
Reply psetex(Transaction& tx, const RedisCommand& command) {
  return set_with_ttl(tx, command, TimeUnit::milliseconds);
}

Reply getset(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  const auto old = tx.get(key);
  if (old && old->meta.type != ValueType::string)
    return errors::wrong_type();
  tx.put(key, string_record(command.args[2]));
  return old ? Reply::bulk(old->payload) : Reply::nil();
}

Reply getdel(Transaction& tx, const RedisCommand& command) {
  const auto key = command.args[1].view();
  const auto old = tx.get(key);
  if (!old)
    return Reply::nil();
  if (old->meta.type != ValueType::string)
    return errors::wrong_type();
  tx.erase(key);
  return Reply::bulk(old->payload);
}

struct GetexOptions {
  bool persist = false;
  std::optional<ExpiryOption> expiry;
  std::string_view amount;
};

/// One kind of option only, but it may be repeated: the last one counts.
std::optional<GetexOptions> parse_getex_options(const RedisCommand& command) {
  GetexOptions options;
  for (std::size_t i = 2; i < command.args.size(); ++i) {
    const auto word = command.args[i].view();
    const auto expiry = expiry_option(word);
    if (is_word(word, "persist") && !options.expiry) {
      options.persist = true;
    } else if (expiry && !options.persist && options.expiry.value_or(*expiry) == *expiry &&
               i + 1 < command.args.size()) {
      options.expiry = expiry;
      options.amount = command.args[++i].view();
    } else {
      return std::nullopt;
    }
  }
  return options;
}

Reply getex(Transaction& tx, const RedisCommand& command) {
  const auto options = parse_getex_options(command);
  if (!options)
    return errors::syntax();
  const auto key = command.args[1].view();
  auto record = tx.get(key);
  if (!record)
    return Reply::nil();
  if (record->meta.type != ValueType::string)
    return errors::wrong_type();
  auto reply = Reply::bulk(record->payload);
  std::uint64_t deadline_ms = 0;
  if (options->expiry) {
    auto parsed = parse_deadline(options->amount, *options->expiry, tx.now_ms(), command.args[0].view());
    if (parsed.error)
      return *parsed.error;
    deadline_ms = parsed.deadline_ms;
  }
  if (options->expiry || (options->persist && record->meta.expire_at_ms != 0)) {
    record->meta.expire_at_ms = deadline_ms;
    tx.put(key, std::move(*record));
  }
  return reply;
}

bool whole_pairs(const RedisCommand& command) { return command.args.size() % 2 == 1; }

void put_pairs(Transaction& tx, const RedisCommand& command) {
  for (std::size_t i = 1; i < command.args.size(); i += 2)
    tx.put(command.args[i].view(), string_record(command.args[i + 1]));
}

Reply mset(Transaction& tx, const RedisCommand& command) {
  if (!whole_pairs(command))
    return errors::wrong_arity(command.args[0].view());
  put_pairs(tx, command);
  return Reply::ok();
}

Reply msetnx(Transaction& tx, const RedisCommand& command) {
  if (!whole_pairs(command))
    return errors::wrong_arity(command.args[0].view());
  for (std::size_t i = 1; i < command.args.size(); i += 2)
    if (tx.meta(command.args[i].view()))
      return Reply::of(0);
  put_pairs(tx, command);
  return Reply::of(1);
}

}  // namespace

std::span<const CommandSpec> string_write_commands() {
  static constexpr CommandSpec kCommands[] = {
      {.name = "set",
       .arity = -3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Stores a string, whatever the key held before; options set conditions and expiry.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key value:string condition:oneof?@2.6.12[nx=NX xx=XX] get?=GET@6.2.0 "
                    "expiration:oneof?[seconds:integer=EX@2.6.12 milliseconds:integer=PX@2.6.12 "
                    "unix-time-seconds:unix-time=EXAT@6.2.0 unix-time-milliseconds:unix-time=PXAT@6.2.0 "
                    "keepttl=KEEPTTL@6.0.0]",
       .key_flags = "RW access update variable_flags",
       .handler = set},
      {.name = "setnx",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Stores a string if the key does not exist.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key value:string",
       .key_flags = "OW insert",
       .handler = setnx},
      {.name = "setex",
       .arity = 4,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Stores a string that expires after some seconds.",
       .since = "2.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key seconds:integer value:string",
       .key_flags = "OW update",
       .handler = setex},
      {.name = "psetex",
       .arity = 4,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Stores a string that expires after some milliseconds.",
       .since = "2.6.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key milliseconds:integer value:string",
       .key_flags = "OW update",
       .handler = psetex},
      {.name = "getset",
       .arity = 3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagDenyoom | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Stores a string and gives back the one it replaces.",
       .since = "1.0.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key value:string",
       .key_flags = "RW access update",
       .deprecated_since = "6.2.0",
       .replaced_by = "`SET` with the `GET` argument",
       .handler = getset},
      {.name = "getdel",
       .arity = 2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Reads the string stored at a key and removes the key.",
       .since = "6.2.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RW access delete",
       .handler = getdel},
      {.name = "getex",
       .arity = -2,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = 1,
       .key_step = 1,
       .flags = kFlagWrite | kFlagFast,
       .categories = "@write @string @fast",
       .summary = "Reads the string stored at a key and sets or clears its expiry.",
       .since = "6.2.0",
       .group = "string",
       .complexity = "O(1)",
       .arguments = "key:key expiration:oneof?[seconds:integer=EX milliseconds:integer=PX "
                    "unix-time-seconds:unix-time=EXAT unix-time-milliseconds:unix-time=PXAT persist=PERSIST]",
       .key_flags = "RW access update",
       .handler = getex},
      {.name = "mset",
       .arity = -3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = -1,
       .key_step = 2,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Stores several strings in one step.",
       .since = "1.0.1",
       .group = "string",
       .complexity = "O(N) with N the number of keys",
       .arguments = "key_value:block*[key:key value:string]",
       .key_flags = "OW update",
       .tips = "request_policy:multi_shard response_policy:all_succeeded",
       .handler = mset},
      {.name = "msetnx",
       .arity = -3,
       .place = CommandPlace::write,
       .first_key = 1,
       .last_key = -1,
       .key_step = 2,
       .flags = kFlagWrite | kFlagDenyoom,
       .categories = "@write @string @slow",
       .summary = "Stores several strings in one step if none of the keys exists.",
       .since = "1.0.1",
       .group = "string",
       .complexity = "O(N) with N the number of keys",
       .arguments = "key_value:block*[key:key value:string]",
       .key_flags = "OW insert",
       .tips = "request_policy:multi_shard response_policy:agg_min",
       .handler = msetnx},
  };
  return kCommands;
}

}  // namespace kiwi
