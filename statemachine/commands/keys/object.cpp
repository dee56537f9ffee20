#include "statemachine/commands/keys/object.hpp"

#include <algorithm>

#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

constexpr std::size_t kMaxIntChars = 20;
constexpr std::size_t kMaxEmbeddedBytes = 44;

Reply encoding(const Record& record) {
  const auto text = record.payload.view();
  if (record.meta.encoding == StringEncoding::raw)
    return Reply::bulk(std::string("raw"));
  if (record.meta.encoding == StringEncoding::automatic && text.size() <= kMaxIntChars && parse_integer(text))
    return Reply::bulk(std::string("int"));
  return Reply::bulk(std::string(text.size() <= kMaxEmbeddedBytes ? "embstr" : "raw"));
}

Reply help() {
  static constexpr std::string_view kLines[] = {
      "OBJECT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
      "ENCODING <key>",
      "    How the value of <key> is represented.",
      "FREQ <key>",
      "    Always an error: access frequencies are not tracked.",
      "HELP",
      "    Print this help.",
      "IDLETIME <key>",
      "    Seconds since <key> was last written.",
      "REFCOUNT <key>",
      "    Number of references to the value of <key>: always 1.",
  };
  std::vector<Reply> lines;
  for (const auto line : kLines) lines.push_back(Reply::simple(std::string(line)));
  return Reply::array(std::move(lines));
}

}  // namespace

Reply object(Transaction& tx, const RedisCommand& command) {
  const auto& args = command.args;
  const auto sub = lower(args[1].view());
  if (sub == "help")
    return args.size() == 2 ? help() : errors::wrong_arity("object|help");
  if (sub != "encoding" && sub != "freq" && sub != "idletime" && sub != "refcount")
    return Reply::error("ERR unknown subcommand '" + args[1].str() + "'. Try OBJECT HELP.");
  if (args.size() != 3)
    return errors::wrong_arity("object|" + sub);
  const auto record = tx.get(args[2].view());
  if (!record)
    return Reply::nil();
  if (sub == "encoding")
    return encoding(*record);
  if (sub == "refcount")
    return Reply::of(1);
  if (sub == "idletime")
    return Reply::of(
        static_cast<std::int64_t>((tx.now_ms() - std::min(tx.now_ms(), record->meta.written_ms)) / 1000));
  return Reply::error(
      "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when "
      "switching "
      "between policies at runtime LRU and LFU data will take some time to adjust.");
}

std::span<const CommandSpec> object_subcommands() {
  static constexpr CommandSpec kCommands[] = {
      {.name = "encoding",
       .container = "object",
       .arity = 3,
       .place = CommandPlace::read,
       .first_key = 2,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@keyspace @read @slow",
       .summary = "Names the inner representation of a value.",
       .since = "2.2.3",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO",
       .tips = "nondeterministic_output"},
      {.name = "freq",
       .container = "object",
       .arity = 3,
       .place = CommandPlace::read,
       .first_key = 2,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@keyspace @read @slow",
       .summary = "Tells how often a value was used, under an LFU policy.",
       .since = "4.0.0",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO",
       .tips = "nondeterministic_output"},
      {.name = "help",
       .container = "object",
       .arity = 2,
       .place = CommandPlace::connection,
       .flags = kFlagLoading | kFlagStale,
       .categories = "@keyspace @slow",
       .summary = "Lists the subcommands of OBJECT.",
       .since = "6.2.0",
       .group = "generic",
       .complexity = "O(1)"},
      {.name = "idletime",
       .container = "object",
       .arity = 3,
       .place = CommandPlace::read,
       .first_key = 2,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@keyspace @read @slow",
       .summary = "Tells for how many seconds a value was not used.",
       .since = "2.2.3",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO",
       .tips = "nondeterministic_output"},
      {.name = "refcount",
       .container = "object",
       .arity = 3,
       .place = CommandPlace::read,
       .first_key = 2,
       .last_key = 2,
       .key_step = 1,
       .flags = kFlagReadonly,
       .categories = "@keyspace @read @slow",
       .summary = "Tells how many references a value has.",
       .since = "2.2.3",
       .group = "generic",
       .complexity = "O(1)",
       .arguments = "key:key",
       .key_flags = "RO",
       .tips = "nondeterministic_output"},
  };
  return kCommands;
}

}  // namespace kiwi
