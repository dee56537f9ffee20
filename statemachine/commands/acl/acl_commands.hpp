#pragma once

#include <optional>

#include "statemachine/commands/acl/users.hpp"
#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

/// Nothing: what is stored cannot be decoded.
std::optional<Users> read_users(Transaction& tx);
/// The handler of default_password_request() (connection_requests.hpp).
Reply set_default_password(Transaction& tx, const RedisCommand& request);

}  // namespace kiwi
