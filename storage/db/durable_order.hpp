#pragma once

// A file system under which a power failure leaves nothing without what was written before it, where RocksDB
// relies on that and POSIX does not promise it (Pillai and others, All File Systems Are Not Created Equal,
// OSDI 2014):
//
// * Names. RocksDB writes a new MANIFEST, syncs the file, renames CURRENT to point at it, and only then syncs
//   the directory. Where a file's name is not durable with its first sync, the rename alone may survive:
//   CURRENT names a file that is not there, and the database cannot be opened any more. Renames are rare: a
//   database makes three when it is opened.
// * Records of a MANIFEST. RocksDB writes several and syncs them together: two for each flush, more for an
//   atomic group. A disk may keep a later one and lose an earlier one, which looks like damage in the middle
//   of the file. Here each is durable before the next one is written, so that only the last can be torn
//   (torn_manifest.hpp). That costs a sync more for each flush or compaction.

#include <rocksdb/file_system.h>

#include <memory>

namespace kiwi::storage {

/// Forwards everything to `base`; before each rename it syncs the directory of the new name, and before each
/// append to a MANIFEST what was appended before. That sync's error is the rename's or the append's.
std::shared_ptr<rocksdb::FileSystem> in_durable_order(std::shared_ptr<rocksdb::FileSystem> base);

}  // namespace kiwi::storage
