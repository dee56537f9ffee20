#pragma once

// Random writes to a log, and what the log must hold after each.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/storage_calls.hpp"
#include "storage/log/log_store.hpp"

namespace kiwi::conformance {

struct LogModel {
  void apply(const LogWrite& step);
  LogId last() const { return entries.empty() ? purged : entries.rbegin()->second.id; }
  /// Empty if `log` holds these entries. It is read whole, and in pieces.
  std::string difference(const storage::LogStore& log) const;
  /// The same, and what was found on opening it.
  std::string difference(const storage::LogStore& log, const storage::Recovered& found) const;

  Vote vote;
  LogId purged;
  std::map<Index, Entry> entries;
  std::vector<PeerBinding> bindings;
};

enum class LogChange : std::uint8_t {
  append,
  append_large,
  truncate,
  purge,
  purge_all,
  reset,
  vote,
  bind,
  largest_state,
  largest_entry
};

struct ModelBatch {
  std::string text;  // "batch 3 (truncate from 7, append 7 to 9)"
  std::vector<LogWrite> steps;
  LogModel before;
  LogModel after;
};

/// Always the same `count` batches. Each appends or makes one of `changes`, and some do both.
std::vector<ModelBatch> model_batches(const std::vector<LogChange>& changes, std::size_t count);

}  // namespace kiwi::conformance
