#pragma once

// Random elements, for HRANDFIELD, SRANDMEMBER, SPOP and ZRANDMEMBER.

#include <cstdint>
#include <vector>

#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

/// Ranks below `size`, each as likely as any other. A positive count gives that many different ones, or all,
/// in ascending order; a negative one gives -count independent ones. Fails at once if a reply could not hold
/// them.
std::vector<std::uint64_t> sample_ranks(Transaction& tx, std::uint64_t size, std::int64_t count);

}  // namespace kiwi
