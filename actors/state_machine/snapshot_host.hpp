#pragma once

// What the snapshot builder actor asks the state machine actor. The raft actor has no part in it.

#include "actors/interfaces.hpp"

namespace kiwi {

/// StateMachine::get_current_snapshot().
struct CurrentSnapshotRequest {
  static constexpr const char* name = "CurrentSnapshotRequest";
  std::uint8_t unused = 0;
  auto fields() { return std::tie(unused); }
};
/// StateMachine::begin_receiving_snapshot().
struct BeginReceiving {
  static constexpr const char* name = "BeginReceiving";
  SnapshotMeta meta;
  auto fields() { return std::tie(meta); }
};

/// The first is answered with the snapshot's last index; 0: there is none.
using SnapshotHost = caf::typed_actor<caf::replies_to<CurrentSnapshotRequest>::with<Index>,
                                      caf::replies_to<BeginReceiving>::with<caf::ok_atom>>;

}  // namespace kiwi
