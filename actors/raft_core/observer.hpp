#pragma once

#include <caf/all.hpp>
#include <vector>

#include "kiwi/events.hpp"

namespace kiwi {

/// To the raft actor: whom it tells of leaders, memberships and, if wanted, applied entries, from now on. It
/// sends without waiting, so the observer must keep up; it may repeat a leader or a membership.
struct Observe {
  EventSubscriber actor = {};  // null: nobody
  bool entries = false;
};

/// From where that holds.
struct Observed {
  Index handed_out;              // the entries after this one are reported
  std::vector<NodeEvent> state;  // the leader, and the committed membership if there is one
};

/// What spawn_raft() gives can be cast to this; a standby cannot.
using ObservedReplica = caf::typed_actor<caf::replies_to<Observe>::with<Observed>>;

}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::Observe)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::Observed)
