#pragma once

// The full StateMachine around an application's simple one (kiwi/simple_machine.hpp). The state is in memory;
// its durable form is one snapshot file in the machine's folder, and the log after it.
//
// A reply is Reply::bulk with the serialized reply. Reply::error is Kiwi's own: a payload that cannot be
// decoded (traits().reject refuses such a proposal), or a query that threw.

#include <memory>
#include <string>

#include "kiwi/machine_definition.hpp"
#include "statemachine/state_machine.hpp"

namespace rocksdb {
class Env;
}

namespace kiwi {

/// `dir` and `initial` are the arguments of a MachineFactory. `env` null: the system's; else it must outlive
/// the machine and its snapshot builders. Corruption: the snapshot file fails its checks. Mismatch: the
/// folder is another machine's or a newer version's, or load() threw.
Result<std::unique_ptr<StateMachine>> open_simple_machine(MachineDefinition definition, rocksdb::Env* env,
                                                          const std::string& dir, const Membership& initial);

}  // namespace kiwi
