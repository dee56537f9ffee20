#pragma once

// An application's parts in the place of Kiwi's own (WorldOptions::application). Clients still speak RESP:
// the last word of a write is the payload of a proposal, that of a read the payload of a query.

#include <functional>
#include <memory>
#include <string>

#include "statemachine/state_machine.hpp"
#include "storage/log/log_store.hpp"
#include "storage/testing/sim_env.hpp"

namespace kiwi::lab {

struct Application {
  std::function<Result<std::unique_ptr<StateMachine>>(const std::string& dir, const Membership& initial,
                                                      sim::SimEnv& env)>
      open_machine;
  std::shared_ptr<const LogStorageFactory> log_storage;
};

}  // namespace kiwi::lab
