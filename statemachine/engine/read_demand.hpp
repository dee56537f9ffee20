#pragma once

// Is this node read? Only then is it worth a cache full of the records that were written (Overlay::
// destroy_some_old). A look now and then, to see that the node is alive, is not.

#include <algorithm>
#include <cstdint>

namespace kiwi {

/// A value. It goes by recent queries and entries: a leader that has become a follower is not read any more,
/// and one that was only written to for a month is as soon as queries come.
class ReadDemand {
 public:
  static constexpr std::int64_t kMostEntriesPerQuery = 1000;
  /// What was before so many entries, or the queries that outweigh them, is forgotten.
  static constexpr std::int64_t kRememberedEntries = 1'000'000;

  void query() { balance_ = std::min(balance_ + kMostEntriesPerQuery, kRememberedEntries); }
  void entry() { balance_ = std::max(balance_ - 1, -kRememberedEntries); }
  bool is_read() const { return balance_ > 0; }

 private:
  std::int64_t balance_ = 0;  // in entries
};

}  // namespace kiwi
