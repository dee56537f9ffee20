#pragma once

// The lock table as the conformance kit and the simulator want it.

#include <kiwi/testing/tested_machine.hpp>
#include <random>
#include <string>

#include "lock_table.hpp"

namespace locks {

inline kiwi::TestedMachine tested_lock_table() {
  const auto lock = [](std::mt19937_64& random) { return "lock" + std::to_string(random() % 6); };
  const auto command = [lock](std::mt19937_64& random) {
    if (random() % 3 == 0)  // tokens are log indexes, so some of the early guesses are right
      return kiwi::encode_command<LockTable>(Release{lock(random), random() % 40});
    return kiwi::encode_command<LockTable>(Acquire{lock(random), "owner" + std::to_string(random() % 4),
                                                   static_cast<std::uint32_t>(random() % 3000)});
  };
  const auto query = [lock](std::mt19937_64& random) {
    return kiwi::encode_query<LockTable>(LastLease{lock(random)});
  };
  return {.simple = kiwi::simple_machine<LockTable>(), .command = command, .query = query};
}

}  // namespace locks
