#pragma once

// A log of the formats 1 to 4 becomes one of segments, once, when it is opened.
//
//   1. Read and check the old one (old_log.hpp), which is left as it is.
//   2. Write all that it says into segments in the same directory. What an interrupted try left goes first.
//   3. Read the segments back, and compare.
//   4. Replace the marker: from that moment on the segments are the log.
//   5. Remove the RocksDB.
//
// Each step is durable before the next, so a crash leaves the old log or the new one.

#include "messages/storage_error.hpp"
#include "storage/log/log_marker.hpp"
#include "storage/log/log_store.hpp"

namespace kiwi::storage {

struct ConvertedLog {
  LogMarker marker;              // that the directory has now
  std::uint64_t torn_bytes = 0;  // that the old log ended with
};

/// The directory has the marker `old` and is locked. Refusals as LogStore::open(); after each the old log is
/// as it was, and nothing else is there.
Result<ConvertedLog> convert_log(const LogStoreOptions& options, const LogMarker& old);
/// Step 5, if a crash came before its end.
Result<void> remove_old_log(const LogStoreOptions& options);

}  // namespace kiwi::storage
