#pragma once

// Owns the data database of one replica: apply and queries come one after the other, in the order in which
// the adaptor sent them. That order is what makes a read see its connection's earlier writes only (rule 13).

#include <algorithm>
#include <memory>
#include <string>

#include "actors/interfaces.hpp"
#include "actors/runtime/scrub_pace.hpp"
#include "actors/runtime/spawn_mode.hpp"
#include "actors/state_machine/snapshot_host.hpp"
#include "statemachine/state_machine.hpp"

namespace rocksdb {
class Env;
}

namespace kiwi {

using StateMachineImpl = StateMachineActor::extend<caf::reacts_to<caf::tick_atom>,
                                                   caf::reacts_to<ScrubSlice>>::extend_with<SnapshotHost>;

struct ReplicaDirectory {
  rocksdb::Env* env = nullptr;  // null: the system's
  std::string dir;              // DIR; empty: installs are not recorded
};

struct StateMachineState {
  using Self = StateMachineImpl::stateful_pointer<StateMachineState>;
  static constexpr const char* name = "state-machine";

  explicit StateMachineState(Self actor) : self(actor) {}

  caf::result<Applied> apply(ApplyBatch& batch);
  /// The entries and the reads between them, each in its place.
  Result<ApplyResult> apply_and_read(ApplyBatch& batch, std::vector<StateAnswers>& answers);
  /// Once the replies in `answers` weigh too much together, the rest is refused.
  Result<void> answer(const std::vector<StateQuery>& queries, StateAnswers& answers, std::uint64_t& bytes);
  caf::result<StateAnswers> query(const StateQueryBatch& batch);
  caf::result<StateFlushing> flush(const FlushState& call);
  caf::result<SnapshotInstalled> install(const InstallSnapshot& call);
  caf::result<Index> finish_install(const FinishInstall& call);
  Index current_snapshot() const;
  caf::result<caf::ok_atom> begin_receiving(const SnapshotMeta& meta);
  /// Records the attempt and moves the files to where the machine wants them. Gives that folder.
  Result<std::string> prepare_install(const InstallSnapshot& call) const;
  bool records_installs() const { return !directory.dir.empty() && !machine->traits().writes_install_intent; }
  /// What a crash would come back to.
  Index durable() const { return std::max(flushed, machine->durable_applied()); }
  /// Gives away what the machine need not do itself.
  void leave_aside();
  /// One slice of background work; comes back by a message to itself, so that applies go in between.
  void background();
  /// Reads a slice of what lies on the disk and asks for the next. Damage ends the actor.
  void scrub();
  /// Makes what is applied survive, then ends.
  void stop(const caf::error& reason);

  Self self;
  std::shared_ptr<StateMachine> machine;  // others hold it for a call at most
  std::uint64_t epoch = 0;
  ReplicaDirectory directory;
  bool has_snapshots = false;
  Index flushed;              // what flush() said last
  std::string wanted_folder;  // what begin_receiving_snapshot() said last
  ScrubPace pace;
  AsideActor aside;
  std::uint64_t reply_bytes = 0;  // of the last StateQueryBatch, with those that it continued
  bool working = false;           // a tick_atom is on its way
};

/// What the machine has to do aside (StateMachine::work_aside) gets an actor of its own; with own_thread on
/// another thread.
StateMachineImpl spawn_state_machine(caf::actor_system& system, SpawnMode mode,
                                     std::shared_ptr<StateMachine> machine, std::uint64_t epoch,
                                     std::uint64_t scrub_bytes_per_second = 0,
                                     const OnBackgroundThread& on_background_thread = {},
                                     const ReplicaDirectory& directory = {});

}  // namespace kiwi
