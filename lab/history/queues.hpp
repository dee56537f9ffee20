#pragma once

// Lists that are used as queues: no element is invented, popped twice, overtaken or lost, and no pop comes
// back empty while one waits. A pop of unknown outcome excuses the loss of one element.

#include <optional>
#include <string_view>

#include "lab/history/list_history.hpp"

namespace kiwi::lab::history {

/// Judges one of ListHistory::queues. Losses show only against a read of the queue.
std::optional<Finding> check_queue(const ListHistory& history, std::string_view key);

}  // namespace kiwi::lab::history
