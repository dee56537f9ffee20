#pragma once

// The public requests about the cluster (kiwi/cluster.hpp), in the raft actor's terms. Each is spelled as an
// operator's command, which is what a follower sends on to its leader, and so is checked as one.

#include <caf/expected.hpp>

#include "kiwi/cluster.hpp"
#include "server/admin_call.hpp"
#include "server/node_status.hpp"

namespace kiwi {

/// An error is Rejected::invalid.
caf::expected<AdminCall> admin_call(const Join& request);
caf::expected<AdminCall> admin_call(const AddMember& request);
caf::expected<AdminCall> admin_call(const RemoveMember& request);
caf::expected<AdminCall> admin_call(const ReplaceMember& request);
caf::expected<AdminCall> admin_call(const ChangeAddress& request);
caf::expected<AdminCall> admin_call(const CancelChange& request);
caf::expected<AdminCall> admin_call(const TransferLeadership& request);

/// Nothing was done, and the same call may succeed in a moment.
bool worth_repeating(const AdminAnswer& answer);
/// No error: it was accepted.
caf::error error_of(const AdminAnswer& answer);

NodeSummary summary_of(const NodeStatus& status);

}  // namespace kiwi
