// Tests the lock table, and the log store that it might run on, with Kiwi's conformance kit and simulator.

#include <kiwi/testing/conformance.hpp>
#include <kiwi/testing/simulator.hpp>

#include "tested_lock_table.hpp"

KIWI_CONFORMANCE_SUITE(LockTableMachine, kiwi::state_machine_checks(locks::tested_lock_table()));
KIWI_CONFORMANCE_SUITE(RocksDbLog, kiwi::log_store_checks(kiwi::rocksdb_log_storage()));

TEST(LockService, SurvivesFaults) {
  const auto result = kiwi::simulate(locks::tested_lock_table(), {.seed = 1000});
  EXPECT_TRUE(result.passed()) << result.failure;
}
