#pragma once

#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

/// LCS: the longest common subsequence of two strings. Work and memory grow with the product of the lengths:
/// a table above kMaxBulkBytes is refused, with the error that Redis gives for its own limit.
Reply lcs(Transaction& tx, const RedisCommand& command);

}  // namespace kiwi
