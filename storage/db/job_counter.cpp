#include "storage/db/job_counter.hpp"

namespace kiwi::storage {

RocksDbStats JobCounter::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

RocksDbStats JobCounter::stats(rocksdb::DB& db) const {
  using Properties = rocksdb::DB::Properties;
  auto stats = counts();
  std::uint64_t delayed = 0, stopped = 0;
  db.GetIntProperty(Properties::kActualDelayedWriteRate, &delayed);
  db.GetIntProperty(Properties::kIsWriteStopped, &stopped);
  db.GetIntProperty(Properties::kEstimatePendingCompactionBytes, &stats.pending_compaction_bytes);
  stats.stalled = delayed != 0 || stopped != 0;
  return stats;
}

void JobCounter::OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo&) {
  const std::lock_guard lock(mutex_);
  ++counts_.flushes;
}

void JobCounter::OnExternalFileIngested(rocksdb::DB*, const rocksdb::ExternalFileIngestionInfo&) {
  const std::lock_guard lock(mutex_);
  ++counts_.flushes;
}

void JobCounter::OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo& info) {
  if (!info.status.ok())
    return;
  const std::lock_guard lock(mutex_);
  ++counts_.compactions;
  counts_.compaction_read_bytes += info.stats.total_input_bytes;
  counts_.compaction_written_bytes += info.stats.total_output_bytes;
}

void JobCounter::OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) {
  const std::lock_guard lock(mutex_);
  counts_.stalls += info.condition.prev == rocksdb::WriteStallCondition::kNormal ? 1 : 0;
}

}  // namespace kiwi::storage
