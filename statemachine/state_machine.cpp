#include "statemachine/state_machine.hpp"

namespace kiwi {
namespace {

tl::unexpected<StorageError> no_snapshots(StorageVerb verb) {
  return tl::unexpected(StorageError{StorageSubject::snapshot, verb, StorageKind::unsupported,
                                     "this state machine offers no snapshots", StorageOutcome::not_written});
}

}  // namespace

Result<SnapshotManifest> SnapshotBuilder::link_current_snapshot(const std::string&) {
  return no_snapshots(StorageVerb::read);
}

Result<void> StateMachine::request_flush() {
  return tl::unexpected(
      StorageError{StorageSubject::state_machine, StorageVerb::write, StorageKind::unsupported,
                   "this state machine does not flush in the background", StorageOutcome::not_written});
}

Result<void> StateMachine::query_each(const std::vector<StateQuery>& queries,
                                      const std::function<bool(StateAnswer)>& take) {
  for (const auto& one : queries) {
    auto answer = query(one);
    if (!answer)
      return tl::unexpected(std::move(answer.error()));
    if (!take(std::move(*answer)))
      break;
  }
  return {};
}

Result<std::unique_ptr<SnapshotBuilder>> StateMachine::get_snapshot_builder() {
  return no_snapshots(StorageVerb::open);
}

Result<std::string> StateMachine::begin_receiving_snapshot(const SnapshotMeta&) {
  return no_snapshots(StorageVerb::write);
}

Result<void> StateMachine::install_snapshot(const SnapshotMeta&, const std::string&) {
  return no_snapshots(StorageVerb::write);
}

std::vector<std::string> limitations_of(StateMachine& machine) {
  std::vector<std::string> found;
  if (!machine.traits().persists_state)
    found.emplace_back(
        "the state machine does not set MachineTraits::persists_state: unless its flush() makes the state "
        "durable, the log grows without bound");
  if (const auto builder = machine.get_snapshot_builder(); !builder)
    found.push_back(builder.error().cause +
                    ": with other members the log grows without bound, unless durable_applied() lets it be "
                    "purged, and a member that needs purged entries can never catch up");
  return found;
}

}  // namespace kiwi
