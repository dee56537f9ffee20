// The simulator as a library: it catches broken machines, and the lock service passes. KIWI_SEEDS sets the
// number of the lock service's seeds.

#include <gmock/gmock.h>
#include <rocksdb/env.h>

#include <cstdlib>
#include <iostream>
#include <kiwi/testing/simulator.hpp>

#include "broken_machines.hpp"
#include "examples/lock_service/tested_lock_table.hpp"

namespace kiwi {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Bug = BuggySum::Bug;

TEST(Simulator, TheLockServicePassesWithBothLogStores) {
  const char* given = std::getenv("KIWI_SEEDS");
  const std::uint64_t seeds = given != nullptr ? std::stoull(given) : 3;
  SimulationResult total;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const auto store = seed % 3 == 0 ? rocksdb_log_storage() : LogStorageFactory{};
    const auto result = simulate(locks::tested_lock_table(), {.seed = seed, .log_storage = store});
    EXPECT_TRUE(result.passed()) << result.failure;
    EXPECT_GT(result.power_failures, 0u) << "seed " << seed;
    total.acknowledged_commands += result.acknowledged_commands;
    total.faults += result.faults;
    total.power_failures += result.power_failures;
    total.snapshots_built += result.snapshots_built;
    total.snapshots_installed += result.snapshots_installed;
  }
  EXPECT_GT(total.acknowledged_commands, 100 * seeds);
  EXPECT_GE(total.snapshots_built, seeds / 2);
  EXPECT_GE(total.snapshots_installed, seeds / 2);
  std::cout << seeds << " seeds: " << total.acknowledged_commands << " commands, " << total.faults
            << " faults, " << total.power_failures << " power failures, " << total.snapshots_built
            << " snapshots built, " << total.snapshots_installed << " installed\n";
}

TEST(Simulator, CatchesRepliesThatAreNotDeterministic) {
  EXPECT_THAT(simulate(sum_with(Bug::reply_not_deterministic)).failure,
              AllOf(HasSubstr("seed 1, at "), HasSubstr("got the reply"), HasSubstr("static variable")));
}

TEST(Simulator, CatchesStateThatIsNotDeterministic) {
  EXPECT_THAT(simulate(sum_with(Bug::state_not_deterministic)).failure, HasSubstr("has the state"));
}

TEST(Simulator, AFailingSeedReplays) {
  const auto first = simulate(sum_with(Bug::forgets_in_save));
  const auto again = simulate(sum_with(Bug::forgets_in_save));
  EXPECT_THAT(first.failure, AllOf(HasSubstr("got the reply"), HasSubstr("\nfault at ")));
  EXPECT_EQ(again.failure, first.failure);
  EXPECT_EQ(again.trace_hash, first.trace_hash);
  EXPECT_EQ(again.logs, first.logs);
  EXPECT_THAT(first.logs.at("n1.log"), HasSubstr("event="));
}

TEST(Simulator, CatchesALogStoreThatForgets) {
  const auto forgetful = [](LogLocation where, std::unique_ptr<LogStorage>& storage) {
    where.dir += "/inner";  // whose name nobody makes durable
    where.env->CreateDirIfMissing(where.dir).PermitUncheckedError();
    return rocksdb_log_storage().open(where, storage);
  };
  EXPECT_THAT(simulate(sum_with(Bug::none), {.seconds = 10, .log_storage = {"forgetful", forgetful}}).failure,
              HasSubstr("log open corruption"));
}

TEST(Simulator, SaysWhatIsWrongWithItsArguments) {
  EXPECT_THAT(simulate({}).failure, HasSubstr("either `simple` or `open`"));
  EXPECT_THAT(simulate(sum_with(Bug::none), {.seconds = 9}).failure, HasSubstr("10 to 3600"));
}

}  // namespace
}  // namespace kiwi
