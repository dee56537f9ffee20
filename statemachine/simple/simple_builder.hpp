#pragma once

#include <memory>

#include "statemachine/simple/machine_core.hpp"

namespace kiwi::simple {

/// Offers the stored file where that is recent enough, and else saves the state anew.
std::unique_ptr<SnapshotBuilder> make_builder(std::shared_ptr<MachineCore> core);

/// The state in the received `folder`. Corruption: it is not the one that `meta` names.
Result<SavedState> read_received(rocksdb::Env& env, const SnapshotMeta& meta, const std::string& folder);

}  // namespace kiwi::simple
