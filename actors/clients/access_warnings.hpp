#pragma once

#include "actors/clients/redis_server.hpp"

namespace kiwi {

/// Logs what lets anybody in at this port.
void warn_of_easy_access(const RedisOptions& options);

}  // namespace kiwi
