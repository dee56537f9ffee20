#pragma once

// Random faults that take several actions at once (script::fault_patterns()): states that single faults
// reach too rarely.

#include <optional>
#include <string>
#include <vector>

#include "lab/run/fuzz_draw.hpp"

namespace kiwi::lab {

/// At most `room` nodes are taken away. Nothing: not possible now.
std::optional<DrawnFault> draw_pattern(const std::string& name, ChanceStream& chance,
                                       const std::vector<NodeView>& nodes, std::size_t room);

}  // namespace kiwi::lab
