#pragma once

// What the log store keeps in memory about its log, but for where its entries lie.

#include <optional>
#include <set>
#include <vector>

#include "messages/storage_calls.hpp"
#include "messages/term_run.hpp"
#include "storage/log/log_format.hpp"
#include "storage/log/log_members.hpp"
#include "storage/log/shared_value.hpp"

namespace kiwi::storage {

/// A value: write() advances a copy and keeps it once the record is durable.
struct LogShape {
  LogState state;
  std::vector<TermRun> runs;  // of the entries after state.purged
  // Rarely another one than before:
  SharedValue<std::set<NodeId>> bound;  // peers with a binding
  SharedValue<LogMembers> members;

  /// The shape after one step. Asserts that the step fits: entries without a gap, nothing at or below the
  /// purge point truncated, no purge beyond the end, no reset below the purge point. All of these would be
  /// bugs of the caller.
  void apply(const LogWrite& step);

  /// Whether this very entry is in the log, or is the last one that was purged.
  bool holds(LogId id) const;

 private:
  /// Requires state.purged.index <= index <= state.last.index.
  Term term_of(Index index) const;
  void reset_to(LogId id);
  void truncate_from(Index first);
  void append(const Entry& entry);
  void purge_to(Index index);
};

/// What the steps add to the log together, in order. What one appends and a later one truncates is never
/// written.
std::vector<const Entry*> entries_that_stay(const std::vector<LogWrite>& steps);
/// Keeps `bindings` in ascending order of nodes, one for each.
void add_binding(std::vector<PeerBinding>& bindings, const PeerBinding& binding);
LogShape shape_of(const LogState& state, const Recovered& found);

/// Where the log must begin once a snapshot that ends with options.installed is the state. Nothing to do when
/// it begins there, or behind it already.
std::optional<LogWrite> step_to_follow(const LogStoreOptions& options, const LogShape& shape);

}  // namespace kiwi::storage
