#pragma once

#include <mutex>

#include "messages/rocksdb_stats.hpp"
#include "rocksdb/db.h"
#include "rocksdb/listener.h"

namespace kiwi::storage {

/// For Options::listeners. Unlike Options::statistics it costs lookups and writes nothing. Any thread.
class JobCounter : public rocksdb::EventListener {
 public:
  RocksDbStats stats(rocksdb::DB& db) const;

  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
  void OnExternalFileIngested(rocksdb::DB* db, const rocksdb::ExternalFileIngestionInfo& info) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo& info) override;

 private:
  RocksDbStats counts() const;

  mutable std::mutex mutex_;
  RocksDbStats counts_;
};

}  // namespace kiwi::storage
