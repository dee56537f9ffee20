#pragma once

// All that is the same on every member at an index: the application's machine, the sessions, and what is
// applied. No IO and no lock. The application's exceptions end here.

#include <memory>
#include <string>

#include "kiwi/machine_definition.hpp"
#include "statemachine/sessions.hpp"
#include "statemachine/simple/snapshot_file.hpp"
#include "statemachine/state_machine.hpp"

namespace kiwi::simple {

class ReplicatedState {
 public:
  /// Before the first entry.
  static Result<ReplicatedState> create(const MachineDefinition& definition, const Membership& initial);
  /// Mismatch: the application's load() does not take it.
  static Result<ReplicatedState> load(const MachineDefinition& definition, SavedState saved);

  const AppliedState& applied() const { return applied_; }
  /// After an error the state is undefined.
  Result<Reply> apply(const Entry& entry, ApplyEffects& effects);
  Reply query(const Bytes& payload) const;
  Result<SavedState> save() const;
  Result<StateDigest> digest() const;

 private:
  Result<Reply> execute(const Entry& entry, ApplyEffects& effects);

  std::unique_ptr<ByteMachine> machine_;
  Sessions sessions_;
  AppliedState applied_;
};

}  // namespace kiwi::simple
