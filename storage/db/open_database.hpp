#pragma once

// Opening a RocksDB database after a power failure. RocksDB cannot tell a torn last record from corruption:
// it rejects both or accepts both.

#include <rocksdb/db.h>

#include <string>

namespace kiwi::storage {

/// DB::Open. A power failure may leave the MANIFEST's last, un-synced record with its length but not its
/// bytes. The flush it told of was not acknowledged, so it is cut. Anything else is put back as it was.
rocksdb::Status open_or_cut_manifest(const rocksdb::Options& o, const std::string& dir, rocksdb::DB** db);

/// For a closed database that syncs every write: cuts a bad record off the end of its write-ahead log, so
/// that it can be opened with kAbsoluteConsistency. A bad record before a good one is corruption.
rocksdb::Status cut_torn_wal(rocksdb::Env& env, const std::string& dir);

}  // namespace kiwi::storage
