#pragma once

#include "lab/world/world.hpp"

namespace kiwi::lab {

/// From now on the run ends when a healthy majority waits longer than `bound`
/// (lab/invariants/progress_checks.hpp). Changes nothing else in it.
void demand_progress(World& world, Time bound);

}  // namespace kiwi::lab
