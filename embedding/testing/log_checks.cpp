// The checks drive a store as a replica does, through storage::LogStore, so they fit the segment log too.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "embedding/testing/check_support.hpp"
#include "embedding/testing/log_model.hpp"

namespace kiwi::conformance {
namespace {

using Factory = std::shared_ptr<const LogStorageFactory>;

constexpr std::size_t kBatches = 24;
constexpr std::size_t kBatchesUnderFaults = 15;
constexpr std::uint64_t kFlipsPerFile = 8;
constexpr std::uint64_t kSegmentBytes = 8192;

std::vector<ModelBatch> all_changes(std::size_t count) {
  using enum LogChange;
  return model_batches({vote, truncate, purge, append_large, bind, reset, purge_all, truncate, reset}, count);
}

class TestedLog {
 public:
  TestedLog(const Disk& disk, Factory factory) : disk_(disk) {
    options_.dir = disk.root() + "/log";
    options_.env = disk.simulated() != nullptr ? &disk.env() : nullptr;
    options_.segment_bytes = kSegmentBytes;
    options_.custom = std::move(factory);
  }

  /// Closes it first, and creates it if it is not there.
  Result<void> try_open() {
    log_.reset();
    found_ = {};
    if (!storage::LogStore::exists(options_)) {
      const storage::Identity identity{ClusterId(1), NodeId(1), InstanceId(1), {"localhost", 1, 2}, {}, {}};
      auto created = storage::LogStore::create(options_, identity);
      disk_.require_env_used();
      if (!created)
        return created;
    }
    return storage::LogStore::open(options_, found_).map([this](auto log) {
      log_ = std::move(log);
      disk_.run_jobs();
    });
  }
  void open() { must(try_open(), "opening the store"); }

  Result<void> try_write(const ModelBatch& batch) {
    return log_->write(batch.steps).map([this](LogId) { disk_.run_jobs(); });
  }
  void write(const ModelBatch& batch) { must(try_write(batch), "writing " + batch.text); }

  void expect_entries(const LogModel& model) const {
    if (const auto wrong = model.difference(*log_); !wrong.empty())
      throw Violation(wrong);
  }
  /// Right after opening. Returns the one that it holds.
  const LogModel& expect_either(const LogModel& model, const LogModel& other) const {
    const auto wrong = model.difference(*log_, found_);
    if (!wrong.empty() && !other.difference(*log_, found_).empty())
      throw Violation(wrong);
    return wrong.empty() ? model : other;
  }
  void reopen_with(const LogModel& model) {
    open();
    expect_either(model, model);
  }

 private:
  const Disk& disk_;
  storage::LogStoreOptions options_;
  storage::Recovered found_;
  std::unique_ptr<storage::LogStore> log_;
};

void check_batches(const std::string& root, const Factory& factory, const std::vector<ModelBatch>& batches,
                   std::size_t reopen_every) {
  const Disk disk(root);
  TestedLog log(disk, factory);
  log.open();
  std::size_t written = 0;
  for (const auto& batch : batches) {
    log.write(batch);
    under("after " + batch.text, [&] { log.expect_entries(batch.after); });
    if (++written % reopen_every == 0)
      under("reopened after " + batch.text, [&] { log.reopen_with(batch.after); });
  }
}

/// The store opens with one of the two, and that survives a power failure.
void check_recovery(const Disk& disk, const Factory& factory, const LogModel& acknowledged,
                    const LogModel& in_flight) {
  TestedLog log(disk, factory);
  log.open();
  const auto& found = log.expect_either(acknowledged, in_flight);
  const Disk later(disk.root(), disk.simulated()->disk.after_power_failure());
  under("the store opened, then the power failed", [&] { TestedLog(later, factory).reopen_with(found); });
}

void check_power_failures(const std::string& root, const Factory& factory) {
  struct Step {
    std::string text;
    sim::SimDisk disk;
    const LogModel* acknowledged;
    const LogModel* in_flight;
  };
  const auto batches = all_changes(kBatchesUnderFaults);
  std::vector<Step> steps;
  Step now{"while the store is created", {}, &batches.front().before, &batches.front().before};
  const Disk disk(root, {});
  const auto record = [&](const std::string& operation) {
    steps.push_back({"power failure " + now.text + ", before " + operation,
                     disk.simulated()->disk.after_kill(), now.acknowledged, now.in_flight});
  };
  disk.before_change(record);
  {
    TestedLog log(disk, factory);
    log.open();
    for (const auto& batch : batches) {
      now = {"in " + batch.text, {}, &batch.before, &batch.after};
      log.write(batch);
      now = {"after " + batch.text + " was acknowledged", {}, &batch.after, &batch.after};
      record("anything else");
    }
    now.text = "while the store is reopened";
    log.open();
  }
  for (const auto& step : steps)
    under(step.text, [&] {
      after_power_failures(root, step.disk, [&](const Disk& left) {
        TestedLog log(left, factory);
        log.open();
        log.expect_either(*step.acknowledged, *step.in_flight);
      });
    });
}

/// False: the batches make fewer calls than `fault` waits for.
bool check_fault(const std::string& root, const Factory& factory, const std::vector<ModelBatch>& batches,
                 const sim::Fault& fault) {
  const Disk disk(root, {});
  auto& files = *disk.simulated()->fs;
  const ModelBatch* hit = nullptr;
  bool acknowledged = true;
  {
    TestedLog log(disk, factory);
    log.open();
    files.faults().arm(fault);
    for (auto batch = batches.begin(); batch != batches.end() && hit == nullptr; ++batch) {
      acknowledged = log.try_write(*batch).has_value();
      if (files.faults_fired() > 0 || !acknowledged)
        hit = &*batch;
    }
  }
  if (hit == nullptr)
    return false;
  const auto& left = disk.simulated()->disk;
  const auto& promised = acknowledged ? hit->after : hit->before;
  const auto text = "one " + std::string(to_string(*fault.op)) + " failed in " + hit->text +
                    ", write() returned " + (acknowledged ? "OK" : "an error");
  under(text + ", and the power failed",
        [&] { check_recovery(Disk(root, left.after_power_failure()), factory, promised, hit->after); });
  under(text + ", and the process restarted",
        [&] { check_recovery(Disk(root, left.after_kill()), factory, promised, hit->after); });
  return true;
}

void check_faults(const std::string& root, const Factory& factory, sim::FaultKind kind, sim::DiskOp op) {
  const auto batches = all_changes(kBatchesUnderFaults);
  sim::Fault fault{.kind = kind, .op = op};
  while (check_fault(root, factory, batches, fault)) ++fault.nth;
  if (fault.nth == 1)
    throw Violation("the store wrote " + std::to_string(batches.size()) + " batches without one " +
                    to_string(op));
}

void check_corruption(const std::string& root, const Factory& factory) {
  const auto batches = model_batches({LogChange::vote, LogChange::truncate}, kBatchesUnderFaults);
  const Disk disk(root, {});
  const auto& intact = disk.simulated()->disk;
  // Where a file once ended, a record begins. Damage to its header is what looks like the end of the log.
  std::map<std::string, std::set<std::uint64_t>> offsets;
  {
    TestedLog log(disk, factory);
    for (std::size_t i = 0; i < batches.size(); ++i) {
      if (i % (batches.size() / 2 + 1) == 0)
        log.open();
      for (const auto& [path, file] : intact.files()) offsets[path].insert(file->bytes.size());
      log.write(batches[i]);
    }
  }
  for (const auto& [path, file] : intact.files()) {
    const auto size = file->bytes.size();
    for (std::uint64_t i = 0; i < kFlipsPerFile; ++i) offsets[path].insert(size * i / kFlipsPerFile);
    for (const auto offset : offsets[path]) {
      if (offset >= size)
        break;
      const Disk damaged(root, intact.after_power_failure());
      damaged.simulated()->disk.flip(path, offset * 8 + offset % 8);
      TestedLog log(damaged, factory);
      if (log.try_open())
        under("a bit flipped at offset " + std::to_string(offset) + " of " + intact.described(path) +
                  ", and the store opened without an error",
              [&] { log.expect_either(batches.back().after, batches.back().before); });
    }
  }
}

}  // namespace
}  // namespace kiwi::conformance

std::vector<kiwi::ConformanceCheck> kiwi::log_store_checks(const LogStorageFactory& store,
                                                           FileAccess access) {
  using namespace conformance;
  const Factory factory = std::make_shared<LogStorageFactory>(store);
  const auto changing = [&](const char* name, const char* advice, const std::vector<LogChange>& changes) {
    return make_check(name, advice, [=](const std::string& root) {
      check_batches(root, factory, model_batches(changes, kBatches), kBatches);
    });
  };
  std::vector checks = {
      changing("append", "Entries are binary strings of any size, and read back unchanged.",
               {LogChange::append, LogChange::append_large}),
      changing("truncate",
               "A batch truncates before it appends, and its entries replace those at their indexes.",
               {LogChange::truncate}),
      changing(
          "purge",
          "A purge keeps all entries after purge_to, which may lie beyond the last. Indexes have 64 bits.",
          {LogChange::purge, LogChange::purge_all, LogChange::purge, LogChange::reset}),
      changing("vote", "Every batch replaces the state, also one without entries.",
               {LogChange::vote, LogChange::bind}),
      make_check("reopen", "A store that is closed and opened holds what it held.",
                 [=](const std::string& root) { check_batches(root, factory, all_changes(kBatches), 1); }),
      make_check("large", "The state may have many KiB, and an entry more than kiwi::kMaxRequestBytes.",
                 [=](const std::string& root) {
                   check_batches(root, factory,
                                 model_batches({LogChange::largest_state, LogChange::largest_entry}, 3), 1);
                 })};
  if (access == FileAccess::direct)
    return checks;
  const auto failing = [&](const char* name, const char* advice, sim::FaultKind kind, sim::DiskOp op) {
    return make_check(name, advice, [=](const std::string& root) { check_faults(root, factory, kind, op); });
  };
  checks.insert(checks.end(),
                {make_check("power_failure",
                            "A batch must be atomic, and durable when write() returns (rules 1 and 2 of "
                            "kiwi/log_storage.hpp). "
                            "Sync the file, and its directory if the file is new or renamed. All files must "
                            "go through the given Env.",
                            [=](const std::string& root) { check_power_failures(root, factory); }),
                 failing("failed_sync",
                         "Return the error of a sync and never retry it. On opening, copy the newest batch "
                         "to a new file: it may be "
                         "in the page cache only (rules 3 and 4 of kiwi/log_storage.hpp).",
                         sim::FaultKind::sync_drops, sim::DiskOp::sync),
                 failing("failed_write",
                         "Return the error of a write, and drop a partly written batch on opening (rules 1 "
                         "and 3 of kiwi/log_storage.hpp).",
                         sim::FaultKind::short_write, sim::DiskOp::append),
                 make_check("corruption",
                            "Only the newest batch may be dropped as torn. Report other damage as "
                            "Status::Corruption (rule 5 of "
                            "kiwi/log_storage.hpp).",
                            [=](const std::string& root) { check_corruption(root, factory); })});
  return checks;
}
