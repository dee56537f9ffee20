#pragma once

// Turns the value of one key into the commands that make it, each of a bounded size.

#include <cstdint>
#include <string>
#include <string_view>

#include "node/commands/import/step.hpp"
#include "statemachine/commands/dump/rdb_io.hpp"

namespace kiwi::migration {

/// Reads a value that replaces whatever `key` holds. `step` gives offset and database, and its words are
/// overwritten. A collection gets its expiry time (0: none) last, so it cannot expire half loaded. Throws
/// rdb::Malformed and OverBudget.
void read_value_steps(rdb::Reader& in, rdb::Type type, std::string_view key, std::uint64_t expire_at_ms,
                      Step& step, const TakeStep& take);

}  // namespace kiwi::migration
