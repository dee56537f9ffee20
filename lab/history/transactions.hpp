#pragma once

// Strict serializability of transactions that append to lists and read them, by the method of Kingsbury and
// Alvaro ("Elle", VLDB 2020). Elements are unique, so the longest read of a list shows the order of all its
// versions. From that follows which transaction saw, overwrote or missed which; with real time added, these
// dependencies must have no cycle.

#include <optional>

#include "lab/history/list_history.hpp"

namespace kiwi::lab::history {

/// Judges ListHistory::lists.
std::optional<Finding> check_transactions(const ListHistory& history);

}  // namespace kiwi::lab::history
