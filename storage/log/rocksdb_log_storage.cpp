// A log store in a RocksDB database. A batch is one WriteBatch, synced in the write-ahead log.
//
//   key                            value
//   'e', index u64 big-endian      the entry
//   's'                            the state

#include <rocksdb/db.h>

#include <algorithm>
#include <kiwi/log_storage.hpp>
#include <limits>
#include <utility>

#include "storage/db/database_env.hpp"
#include "storage/db/info_log.hpp"
#include "storage/db/no_auto_resume.hpp"
#include "storage/db/open_database.hpp"

namespace kiwi {
namespace {

/// A database that was once open always has a write-ahead log. Without it RocksDB would open as of its last
/// flush, in silence.
rocksdb::Status require_wal(rocksdb::Env& env, const std::string& dir) {
  std::vector<std::string> names;
  auto status = env.GetChildren(dir, &names);
  if (status.ok() && std::ranges::none_of(names, [](const auto& name) { return name.ends_with(".log"); }))
    return rocksdb::Status::Corruption("the write-ahead log (*.log) is missing");
  return status;
}

class RocksDbLogStorage final : public LogStorage {
 public:
  rocksdb::Status open(const LogLocation& where) {
    env_ = storage::database_env(where.env);
    rocksdb::Options options;
    options.env = env_.get();
    options.create_if_missing = where.is_new;
    options.write_buffer_size = kWriteBufferBytes;
    options.level_compaction_dynamic_level_bytes = true;  // purged entries go at their first compaction
    options.compression = rocksdb::kNoCompression;
    // Rule 3: a failure is final.
    options.max_bgerror_resume_count = 0;
    options.listeners = {storage::no_auto_resume()};
    // Rule 4: recovery copies the write-ahead log to a new SST file.
    options.avoid_flush_during_recovery = false;
    // No threads but the Env's, so that a simulation repeats.
    options.info_log = std::make_shared<storage::NoInfoLog>();
    options.max_file_opening_threads = 1;
    options.stats_dump_period_sec = 0;
    options.stats_persist_period_sec = 0;
    // Rule 5: by default RocksDB stops at any damage in its write-ahead log and drops the rest in silence.
    options.wal_recovery_mode = rocksdb::WALRecoveryMode::kAbsoluteConsistency;
    rocksdb::DB* db = nullptr;
    auto status = where.is_new ? rocksdb::Status::OK() : require_wal(*env_, where.dir);
    if (status.ok())
      status = storage::cut_torn_wal(*env_, where.dir);
    if (status.ok())
      status = storage::open_or_cut_manifest(options, where.dir, &db);
    db_.reset(db);
    return status;
  }

  rocksdb::Status write(const LogBatch& batch) override {
    rocksdb::WriteBatch changes;
    auto status = changes.Put(kState, batch.state);
    if (status.ok() && batch.truncate_from != 0)
      status = changes.DeleteRange(key_of(batch.truncate_from), key_of(kLastIndex));
    if (status.ok() && batch.purge_to != 0)
      status = changes.DeleteRange(key_of(0), key_of(batch.purge_to + 1));
    for (std::size_t i = 0; status.ok() && i < batch.entries.size(); ++i)
      status = changes.Put(key_of(batch.first_index + i), batch.entries[i]);
    rocksdb::WriteOptions durably;
    durably.sync = true;
    return status.ok() ? db_->Write(durably, &changes) : status;
  }

  rocksdb::Status read_state(std::string& state) override { return db_->Get({}, kState, &state); }

  rocksdb::Status read_entry(std::uint64_t index, std::string& entry) override {
    return db_->Get({}, key_of(index), &entry);
  }

 private:
  static constexpr const char* kState = "s";
  static constexpr std::size_t kWriteBufferBytes = 16u << 20;
  static constexpr std::uint64_t kLastIndex = std::numeric_limits<std::uint64_t>::max();

  static std::string key_of(std::uint64_t index) {
    std::string key = "e";
    for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(index >> shift));
    return key;
  }

  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<rocksdb::DB> db_;
};

}  // namespace

LogStorageFactory rocksdb_log_storage() {
  return {"rocksdb", [](const LogLocation& where, std::unique_ptr<LogStorage>& storage) {
            auto opened = std::make_unique<RocksDbLogStorage>();
            auto status = opened->open(where);
            storage = std::move(opened);
            return status;
          }};
}

}  // namespace kiwi
