#pragma once

#include <cstdint>
#include <tuple>

namespace kiwi {

/// The background work of a state machine's RocksDB. Counts since the state machine was opened.
struct RocksDbStats {
  static constexpr const char* name = "RocksDbStats";
  std::uint64_t flushes = 0;  // SST ingestions among them
  std::uint64_t compactions = 0;
  std::uint64_t compaction_read_bytes = 0;
  std::uint64_t compaction_written_bytes = 0;
  std::uint64_t pending_compaction_bytes = 0;  // RocksDB's estimate, now
  std::uint64_t stalls = 0;                    // times that it began to delay or stop writes
  bool stalled = false;                        // it does so now
  auto fields() {
    return std::tie(flushes, compactions, compaction_read_bytes, compaction_written_bytes,
                    pending_compaction_bytes, stalls, stalled);
  }
};

}  // namespace kiwi
