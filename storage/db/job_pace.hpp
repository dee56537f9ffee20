#pragma once

// How fast RocksDB's own jobs write beside a node's work.
//
// Left alone, a flush or a merge takes a CPU and the disk for as long as it lasts, and answers to clients
// wait: where a container or a virtual machine has a quota of CPU time, all of it stands still once that is
// used up (docs/performance.md). Few of these jobs are urgent. So they write at a bounded rate, unless they
// fall behind: when the next memtable is full before the one before is on the disk, or tables of level 0 pile
// up, they go as fast as they can. So nobody who writes ever waits for the rate. Nor does who opens a
// database: there is no bound before it is open.

#include <rocksdb/listener.h>
#include <rocksdb/options.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace kiwi::storage {

class BoundedWrites;

class JobPace : public rocksdb::EventListener {
 public:
  static constexpr std::int64_t kBytesPerSecond = 32 << 20;

  /// Of one database on a real disk; to be called before it is opened, with what it is opened with. Not for a
  /// simulation: the rate is kept by the real clock.
  static std::shared_ptr<JobPace> set(rocksdb::Options& options);

  /// Once a database is open. Without effect where no pace was set.
  static void begin(rocksdb::DB& db);
  /// Before a database is closed, which waits for its jobs. Without effect where no pace was set.
  static void end(rocksdb::DB& db);

  /// While one is alive somebody waits for a job, and there is no bound.
  class Hurry {
   public:
    explicit Hurry(rocksdb::DB& db) : pace_(of(db)) {
      if (pace_ != nullptr)
        pace_->hurry(1);
    }
    ~Hurry() {
      if (pace_ != nullptr)
        pace_->hurry(-1);
    }
    Hurry(const Hurry&) = delete;
    Hurry& operator=(const Hurry&) = delete;

   private:
    JobPace* pace_;
  };

  /// False: there is no bound now. Any thread.
  bool bounded() const;

  // --- Called by RocksDB, from any of its threads
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo& info) override;
  void OnMemTableSealed(const rocksdb::MemTableInfo& info) override;
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
  void OnExternalFileIngested(rocksdb::DB* db, const rocksdb::ExternalFileIngestionInfo&) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) override;

 private:
  JobPace(std::shared_ptr<BoundedWrites> writes, int most_tables);
  /// Null: none was set. Lives as long as the database.
  static JobPace* of(rocksdb::DB& db);
  void hurry(int more);
  void look_at_tables(rocksdb::DB& db);
  void decide();  // requires mutex_

  const std::shared_ptr<BoundedWrites> writes_;
  const int most_tables_;  // of level 0, before merges are urgent
  mutable std::mutex mutex_;
  std::set<std::string> flushing_;  // families
  std::set<std::string> behind_;    // a subset: another memtable is full already
  bool tables_pile_up_ = false;
  int waiting_ = 0;
};

}  // namespace kiwi::storage
