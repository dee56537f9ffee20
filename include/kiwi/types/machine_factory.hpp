#pragma once

#include <functional>
#include <memory>
#include <string>

#include "kiwi/types/membership.hpp"
#include "kiwi/types/storage_error.hpp"

namespace kiwi {

class StateMachine;

/// Opens the replica's state machine in `dir` (DIR/data). `initial`: the membership before any entry.
using MachineFactory =
    std::function<Result<std::unique_ptr<StateMachine>>(const std::string& dir, const Membership& initial)>;

}  // namespace kiwi
