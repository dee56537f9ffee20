#pragma once

// The subcommands of SLOWLOG and LATENCY, but for HELP. Bad arguments throw a CommandError.

#include "messages/client.hpp"
#include "server/instruments/instruments.hpp"

namespace kiwi {

Reply slowlog_reply(const CommandSpec& spec, const RedisCommand& command, SlowLog& log);
Reply latency_reply(const CommandSpec& spec, const RedisCommand& command, Instruments& instruments);

}  // namespace kiwi
