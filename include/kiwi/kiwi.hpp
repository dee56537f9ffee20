#pragma once

// Kiwi inside a CAF application: EmbeddedReplica, with the internal headers that it stands on. Link
// kiwi::kiwi. <kiwi/node.hpp> can do more, and includes nothing internal.

#include "kiwi/redis.hpp"
#include "kiwi/replica.hpp"
#include "kiwi/state_machine.hpp"
