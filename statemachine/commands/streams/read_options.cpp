#include "statemachine/commands/streams/read_options.hpp"

#include <algorithm>
#include <numeric>
#include <string>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/common/timeout.hpp"
#include "statemachine/transaction/command_error.hpp"

namespace kiwi {

StreamReadOptions parse_stream_read_options(const RedisCommand& command, std::uint64_t now_ms) {
  const bool with_group = is_word(command.args[0].view(), "xreadgroup");
  const auto require_group = [with_group](const std::string& option) {
    if (!with_group)
      fail("ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
  };
  StreamReadOptions options;
  Arguments arguments(command, 1);
  while (!arguments.take("streams", 1)) {
    if (arguments.take("block", 1)) {
      options.block_at = arguments.position();
      options.timeout_ms = to_timeout_ms(arguments.next(), TimeUnit::milliseconds, now_ms);
    } else if (arguments.take("count", 1)) {
      options.count = static_cast<std::uint64_t>(std::max<std::int64_t>(0, to_integer(arguments.next())));
    } else if (arguments.take("group", 2)) {
      require_group("GROUP");
      options.group_at = arguments.position();
      arguments.next();
      arguments.next();
    } else if (arguments.take("noack")) {
      require_group("NOACK");
      options.no_ack = true;
    } else {
      fail_syntax();
    }
  }
  if (arguments.left() % 2 != 0)
    fail("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
  if (with_group && options.group_at == 0)
    fail("ERR Missing GROUP option for XREADGROUP");
  options.keys_at = arguments.position();
  options.streams = arguments.left() / 2;
  return options;
}

std::vector<std::size_t> stream_read_keys(const RedisCommand& command) {
  try {
    const auto options = parse_stream_read_options(command, 0);
    std::vector<std::size_t> positions(options.streams);
    std::iota(positions.begin(), positions.end(), options.keys_at);
    return positions;
  } catch (const CommandError&) {
    return {};
  }
}

}  // namespace kiwi
