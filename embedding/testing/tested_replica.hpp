#pragma once

// A state machine and a log on one disk, called as a replica's actors call them, and held to a reference.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/lifecycle/replica_storage.hpp"
#include "embedding/testing/check_support.hpp"

namespace kiwi::conformance {

/// What a machine shows of its state.
struct Observation {
  std::string digest;
  std::vector<Reply> answers;  // to Reference::queries
};

/// A random log, and what the machine made of it when it applied one entry at a time without interruption.
struct Reference {
  static constexpr std::uint64_t kEntries = 120;
  Reference(const TestedMachine& machine, const std::string& root);

  const TestedMachine& tested;
  std::vector<Bytes> queries;
  // By index, from 0:
  std::vector<Entry> entries;
  std::vector<Reply> replies;
  std::vector<AppliedState> applied;
  std::vector<Observation> observations;
};

struct BuiltSnapshot {
  SnapshotManifest manifest;
  std::vector<std::string> contents;  // of manifest.files
};

/// Every method throws a Violation if the machine fails or differs from the reference.
class TestedReplica {
 public:
  /// Opens it.
  TestedReplica(const Reference& reference, const Disk& disk);

  /// Closes the machine without a flush, and opens it.
  void reopen();
  std::uint64_t applied() const { return opened_.machine->applied_state().applied.index.value; }
  /// The highest index that the machine has promised to keep.
  std::uint64_t durable() const { return durable_; }

  /// Compares nothing.
  std::vector<Reply> apply(const std::vector<Entry>& entries);
  Observation observe();
  /// In batches of several sizes.
  void apply_until(std::uint64_t index);
  /// Right after opening, `durable` is what the machine promised before.
  void expect_state(std::uint64_t durable = 0);

  void flush();
  /// Asks until all that is applied is durable.
  void request_flush();
  /// Applies some more entries before it reads the files.
  BuiltSnapshot build_snapshot();
  /// After build_snapshot(). Nothing: the machine keeps none or cannot link it, and a replica would build
  /// one.
  std::optional<BuiltSnapshot> link_current_snapshot();
  /// Returns the folder with its files.
  std::string receive(const BuiltSnapshot& snapshot);
  void install(const SnapshotMeta& meta, const std::string& folder);

 private:
  void do_background_work();
  BuiltSnapshot read_snapshot(SnapshotManifest manifest, std::uint64_t index) const;

  const Reference& reference_;
  const Disk& disk_;
  OpenedReplica opened_;
  std::uint64_t durable_ = 0;
};

}  // namespace kiwi::conformance
