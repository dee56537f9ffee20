#pragma once

// Reads a whole log of the formats 1 to 4, and writes nothing.
//
//   1. Open the database read-only. RocksDB replays its write-ahead log into memory up to the first
//      record that is bad, or older than one before it (replay_order.hpp).
//   2. Scan the write-ahead-log files that still matter (wal_scan.hpp): torn tail or damage?
//   3. Read every key: checksums, no gap in the indexes, and that the log begins and ends where the state
//      says.
//
// RocksDB copes with a MANIFEST that ends early, but not with one whose last record has its size and not its
// data. A power failure can leave that; such a tail is not shown to it (cut_manifest.hpp).

#include <functional>

#include "messages/entry.hpp"
#include "messages/storage_error.hpp"
#include "storage/log/log_marker.hpp"
#include "storage/log/log_store.hpp"
#include "storage/old_logs/old_database.hpp"

namespace kiwi::storage {

/// Gets each entry that the log still has, in order. Its payload is valid during the call. An error ends it.
using OldEntries = std::function<Result<void>(const Entry&)>;

/// Checks the log in options.dir, which has this marker. Any doubt is StorageKind::corruption with the first
/// bad index, as well as it can be known; `each`, which may be empty, may have got entries by then.
Result<Recovered> read_old_log(const LogStoreOptions& options, const LogMarker& marker,
                               const OldEntries& each = {});

}  // namespace kiwi::storage
