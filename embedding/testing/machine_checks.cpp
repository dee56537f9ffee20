#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "embedding/testing/machine_support.hpp"
#include "embedding/testing/tested_replica.hpp"

namespace kiwi::conformance {
namespace {

constexpr std::uint64_t kQuarter = Reference::kEntries / 4;

void check_determinism(const Reference& reference, const std::string& root) {
  const Disk disk(root);
  TestedReplica replica(reference, disk);
  for (std::uint64_t quarter = 0; quarter <= 4; ++quarter) replica.apply_until(quarter * kQuarter);
}

void check_replay(const Reference& reference, const std::string& root) {
  const Disk disk(root);
  TestedReplica replica(reference, disk);
  const auto restart = [&](const std::string& how, std::uint64_t until) {
    under("closed " + how + " at index " + std::to_string(replica.applied()) + ", and opened", [&] {
      replica.reopen();
      replica.expect_state(replica.durable());
      replica.apply_until(until);
    });
  };
  replica.apply_until(kQuarter);
  replica.flush();
  restart("after flush()", 2 * kQuarter);
  restart("without a flush", 3 * kQuarter);
  replica.request_flush();
  restart("after request_flush()", Reference::kEntries);
}

struct Snapshots {
  BuiltSnapshot built;
  std::optional<BuiltSnapshot> current;
};

Snapshots snapshots_of(const Reference& reference, const Disk& disk) {
  TestedReplica leader(reference, disk);
  leader.apply_until(3 * kQuarter);
  Snapshots snapshots{leader.build_snapshot(), {}};
  under("link_current_snapshot()", [&] { snapshots.current = leader.link_current_snapshot(); });
  return snapshots;
}

void check_install(const Reference& reference, const Disk& disk, const BuiltSnapshot& snapshot,
                   std::uint64_t index) {
  TestedReplica follower(reference, disk);
  follower.apply_until(index);
  follower.install(snapshot.manifest.meta, follower.receive(snapshot));
  follower.apply_until(Reference::kEntries);
  under("closed and opened", [&] {
    follower.reopen();
    follower.expect_state();
    follower.apply_until(Reference::kEntries);
  });
}

void check_snapshot(const Reference& reference, const std::string& root) {
  const auto snapshots = snapshots_of(reference, Disk(root + "/leader"));
  for (const auto index : {std::uint64_t{0}, kQuarter})
    under("a snapshot replaces the state at index " + std::to_string(index), [&] {
      check_install(reference, Disk(root + "/follower" + std::to_string(index)), snapshots.built, index);
    });
  if (snapshots.current)
    under("the snapshot of link_current_snapshot() is installed",
          [&] { check_install(reference, Disk(root + "/linked"), *snapshots.current, 0); });
}

/// The power fails before each change that `work` makes to the disk, and after the last.
void check_each_step(const Reference& reference, const Disk& disk, TestedReplica& replica,
                     const std::function<void()>& work) {
  struct Crash {
    std::string text;
    sim::SimDisk disk;
    std::uint64_t durable = 0;
  };
  std::vector<Crash> crashes;
  const auto record = [&](const std::string& operation) {
    // Appends to Kiwi's log are many, and one for each batch is enough.
    if (!operation.starts_with("sync log/"))
      crashes.push_back(
          {"power failure before " + operation, disk.simulated()->disk.after_kill(), replica.durable()});
  };
  disk.before_change(record);
  try {
    work();
  } catch (...) {
    disk.simulated()->power_off();  // the machine may write as it closes, when `crashes` is gone
    throw;
  }
  record("anything else");
  disk.simulated()->power_off();
  disk.require_env_used();
  for (const auto& crash : crashes)
    under(crash.text, [&] {
      after_power_failures(disk.root(), crash.disk, [&](const Disk& left) {
        TestedReplica restarted(reference, left);
        restarted.expect_state(crash.durable);
        restarted.apply_until(std::min(restarted.applied() + kQuarter, Reference::kEntries));
      });
    });
}

void check_crashes(const Reference& reference, const std::string& root) {
  const Disk disk(root, {});
  TestedReplica replica(reference, disk);
  check_each_step(reference, disk, replica, [&] {
    replica.apply_until(kQuarter / 2);
    replica.request_flush();
    replica.apply_until(kQuarter);
    replica.build_snapshot();
    replica.reopen();
  });
}

void check_crashes_in_install(const Reference& reference, const std::string& root) {
  const auto snapshot = snapshots_of(reference, Disk(root, {})).built;
  const Disk disk(root, {});
  TestedReplica follower(reference, disk);
  follower.apply_until(kQuarter);
  follower.flush();
  const auto folder = follower.receive(snapshot);
  check_each_step(reference, disk, follower, [&] { follower.install(snapshot.manifest.meta, folder); });
}

}  // namespace
}  // namespace kiwi::conformance

std::vector<kiwi::ConformanceCheck> kiwi::state_machine_checks(const TestedMachine& machine,
                                                               FileAccess access) {
  using namespace conformance;
  const auto check = [&](const char* name, const char* advice,
                         void (*body)(const Reference&, const std::string&)) {
    return make_check(name, advice, [machine, body](const std::string& root) {
      body(Reference(machine, root), root + "/tested");
    });
  };
  std::vector checks = {
      check("determinism", kDeterminismAdvice, check_determinism),
      check("replay",
            "A machine that opens must hold all of the state as of its applied_state(), and nothing later. "
            "Of a simple machine, compare save() and load().",
            check_replay),
      check("snapshot",
            "A snapshot holds all of the state as of its index, never changes, and replaces all of the "
            "receiver's. Of a simple machine, compare save() and load().",
            check_snapshot)};
  if (access == FileAccess::direct)
    return checks;
  checks.push_back(
      check("power_failure",
            "The state and applied_state() must reach the disk atomically, and be synced, with their "
            "directory, before durable_applied() or flush() reports them.",
            check_crashes));
  checks.push_back(
      check("power_failure_in_install",
            "A crash in install_snapshot() must leave the old state or the new one, and the new one "
            "must be durable when it returns.",
            check_crashes_in_install));
  return checks;
}
