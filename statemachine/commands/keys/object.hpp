#pragma once

#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

/// OBJECT ENCODING | FREQ | IDLETIME | REFCOUNT | HELP.
/// ENCODING gives the name that Redis, with its default limits, has for a new value with these elements. It
/// says nothing of how a collection is stored here.
/// IDLETIME counts from the last *write* of the key: a read leaves no trace in the replicated state, so no
/// node could tell the same time of it. REFCOUNT is 1: nothing is shared. FREQ gives the error of a Redis
/// without LFU.
Reply object(Transaction& tx, const RedisCommand& command);

}  // namespace kiwi
