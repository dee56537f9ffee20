#pragma once

#include <cstdint>
#include <functional>

#include "lab/run/runner.hpp"
#include "lab/script/parse.hpp"
#include "lab/world/world_options.hpp"

namespace kiwi::lab {

/// Simulated worlds, as the head of a scenario describes them, with the invariants checked after every step.
/// `adjust` has the last word on their options.
MakeBackend make_sim_backend(std::function<void(WorldOptions&)> adjust = {});

/// For a stock campaign with so many seconds of short faults, at least 10.
script::ParseOptions stock_parameters(std::uint64_t seconds);

}  // namespace kiwi::lab
