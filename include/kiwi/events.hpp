#pragma once

// Subscriptions to what happens at one node.
//
//   node.call(kiwi::AddSubscriber{.subscriber = watcher, .leadership = true});
//   ...
//   [](const kiwi::NodeEvents& batch) {            // a handler of `watcher`
//     for (const auto& event : batch.events)
//       if (const auto* change = std::get_if<kiwi::LeaderChanged>(&event)) ...
//   }
//
// Back-pressure. Events come as requests, one batch at a time: the next is sent when the handler has
// returned, or has delivered the promise that it returned. Meanwhile the node queues up to
// `max_queued_bytes`. Beyond that it drops the queue and says so with EventsMissed. Raft never waits for a
// subscriber.
//
// A subscription ends with RemoveSubscriber, with the subscriber, when that answers with an error, and with
// the node. It outlasts the node's reopening of its data.

#include <caf/all.hpp>
#include <cstdint>
#include <variant>
#include <vector>

#include "kiwi/types/bytes.hpp"
#include "kiwi/types/ids.hpp"
#include "kiwi/types/membership.hpp"
#include "kiwi/types/reply.hpp"

namespace kiwi {

/// Who leads, as far as this node knows. It may be out of date when it arrives, so it is no lock.
struct LeaderChanged {
  Term term;
  NodeId leader;        // 0: none is known
  NodeAddress address;  // of the leader; empty: not known
  bool is_self = false;
  friend bool operator==(const LeaderChanged&, const LeaderChanged&) = default;
};

/// A committed membership. One change of the voters takes several: the learner joins, both sets vote, the new
/// set votes. A new feature level comes as one, too.
struct MembershipChanged {
  Index index;  // of its entry; 0: the initial membership
  Membership membership;
};

/// A write that this node has applied, whichever node it was proposed at. Each comes once, in log order; the
/// indexes have gaps, since Raft's own entries and the duplicates of resent writes are left out.
struct EntryApplied {
  Index index;
  std::uint64_t stamp_ms = 0;  // the agreed time, Unix milliseconds
  Bytes payload;               // as it was proposed
  Reply reply;
};

/// Events were left out: the subscriber was too slow, a snapshot took the place of entries, or the node
/// opened its data again. A subscription to entries also begins with this. To go on, Query the state, and
/// skip the entries up to the index of that response. Leader and membership as they are now follow.
struct EventsMissed {
  Index up_to;  // every entry after this one follows, if entries are subscribed to
};

using NodeEvent = std::variant<LeaderChanged, MembershipChanged, EntryApplied, EventsMissed>;

struct NodeEvents {
  std::vector<NodeEvent> events;  // at least one
};

/// Any actor that handles NodeEvents, through caf::actor_cast if it is not typed.
using EventSubscriber = caf::typed_actor<caf::reacts_to<NodeEvents>>;

/// Takes the place of an earlier subscription of the same actor. The current leader and membership come
/// first.
struct AddSubscriber {
  EventSubscriber subscriber = {};  // null: the sender
  bool leadership = false;
  bool membership = false;
  bool entries = false;
  /// One event is queued whatever its size. A batch under way takes as much again.
  std::uint64_t max_queued_bytes = 4u << 20;
};

/// A batch that is under way may still arrive.
struct RemoveSubscriber {
  EventSubscriber subscriber = {};  // null: the sender
};

}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::NodeEvents)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::AddSubscriber)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::RemoveSubscriber)
