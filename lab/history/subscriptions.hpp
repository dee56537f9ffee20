#pragma once

// What subscribers receive. All of them see one order of the messages of all channels, and it agrees with
// real time. A subscriber gets no message twice and none from before its SUBSCRIBE, and up to its last
// message it misses none that was published after the SUBSCRIBE returned.

#include <optional>

#include "lab/history/check.hpp"
#include "lab/history/prepare.hpp"

namespace kiwi::lab::history {

/// Messages are the history's unsolicited replies. Left out are those that were published twice alike, and
/// the connections that sent UNSUBSCRIBE or RESET.
std::optional<Finding> check_subscriptions(const History& history, const Prepared& prepared);

}  // namespace kiwi::lab::history
