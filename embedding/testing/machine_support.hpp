#pragma once

// What the checks of state machines and the simulator share.

#include <kiwi/testing/tested_machine.hpp>
#include <memory>
#include <string>

#include "statemachine/state_machine.hpp"

namespace kiwi::conformance {

inline constexpr const char* kDeterminismAdvice =
    "The same commands must give the same replies and state: use no clock, randomness, address, static "
    "variable "
    "or order of an unordered container, and save and load all of the state.";

/// Empty if it can be tested.
std::string why_untestable(const TestedMachine& tested);
Result<std::unique_ptr<StateMachine>> open_tested(const TestedMachine& tested, const MachineLocation& where);

/// Quoted and escaped, and cut if it is long.
std::string printable(std::string_view bytes);
std::string printable(const Reply& reply);

}  // namespace kiwi::conformance
