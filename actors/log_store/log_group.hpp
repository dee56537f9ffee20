#pragma once

// Writes of the log that are put aside to be made durable together, and who waits for them.

#include <vector>

#include "actors/interfaces.hpp"

namespace kiwi {

struct LogGroup {
  bool empty() const { return writes.empty(); }
  void add(LogWrite& write, caf::typed_response_promise<LogWritten> promise);
  /// All of it is durable: the log ended with `before`, and ends with `after`. Each answer names what its own
  /// write left, not what the group left (rule 3).
  void answer(LogId before, LogId after);
  void fail(const caf::error& error);

  std::vector<LogWrite> writes;
  std::vector<caf::typed_response_promise<LogWritten>> promises;  // one for each of `writes`
};

}  // namespace kiwi
