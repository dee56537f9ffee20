#pragma once

// For applications that bring a log store of their own.
//
//   options.log_storage = kiwi::rocksdb_log_storage();
//   options.log_storage = {"mine", [](const kiwi::LogLocation& where, auto& storage) { ... }};
//
// A store keeps opaque strings: one state, and entries under consecutive indexes. Kiwi encodes the vote, the
// identity, the membership and the entries into them, checksums them, and verifies them when it reads.
// It masks the entries, so that no client can choose their bytes and imitate a record of the store.
//
// The contract, which <kiwi/testing/conformance.hpp> tests:
//
// 1. A batch is atomic. After a crash, or a write() that failed, the store holds all of it or none of it.
// 2. A batch is durable when write() returns OK. Raft's votes and acknowledgements rest on that.
// 3. Every I/O error is returned, and a failed sync is never retried: the kernel may have dropped the pages
//    and report success the next time. After an error Kiwi only destroys the store.
// 4. What a store finds when it opens is durable before it is open. A batch whose sync failed may still be in
//    the page cache, and syncing its file again does not write it: copy it to a new file.
// 5. Only the newest batch can be torn by a crash, and is then dropped. Damage to an older one is
//    Status::Corruption, never a reason to fall back to an earlier state.
//
// Calls come one at a time, not all from the same thread, and may block. An exception counts as an I/O error.
// Report a full disk as Status::NoSpace.

#include <rocksdb/status.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace kiwi {

/// The parts take effect in this order.
struct LogBatch {
  /// Not 0: the entries from this index on are removed.
  std::uint64_t truncate_from = 0;
  /// Not 0: the entries up to this index, which may lie beyond the last, are never read again. They may be
  /// removed later, and need not be removed atomically.
  std::uint64_t purge_to = 0;
  /// The index of entries[0]. It follows the last entry that remains, if one does.
  std::uint64_t first_index = 0;
  /// None is empty. One may be as large as the largest proposal, and a header.
  std::vector<std::string> entries;
  /// Replaces the state. Never empty. It grows with the cluster, from a few hundred bytes to many KiB.
  std::string state;
};

class LogStorage {
 public:
  virtual ~LogStorage() = default;

  virtual rocksdb::Status write(const LogBatch& batch) = 0;
  /// The state of the newest batch; Status::NotFound if there is none.
  virtual rocksdb::Status read_state(std::string& state) = 0;
  /// Asked only for entries that the store must hold, mostly in ascending order, and for all of them after
  /// opening. Status::NotFound counts as corruption.
  virtual rocksdb::Status read_entry(std::uint64_t index, std::string& entry) = 0;
};

struct LogLocation {
  /// A folder for this store alone. It exists, and no other process uses it.
  std::string dir;
  /// Outlives the store. Tests can inject faults only into files that are accessed through it.
  rocksdb::Env* env = nullptr;
  /// The folder is empty and the store is to be created. Otherwise a missing store is corruption.
  bool is_new = false;
};

/// A kind of log store. The default value stands for Kiwi's segment log.
struct LogStorageFactory {
  /// 1 to 64 letters, digits, '.', '_' or '-'. A data directory records it and opens with no other.
  std::string name;
  std::function<rocksdb::Status(const LogLocation& where, std::unique_ptr<LogStorage>& storage)> open;
};

/// A log store in a RocksDB database, named "rocksdb". Its source, storage/log/rocksdb_log_storage.cpp, is
/// the example to follow.
LogStorageFactory rocksdb_log_storage();

}  // namespace kiwi
