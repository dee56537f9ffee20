#pragma once

// RocksDB's own log, the files LOG*. It is nice to have: a line or a file of it that the disk does not take
// is lost. RocksDB 7.8 by itself remembers such an error and fails an assertion at the next line (EnvLogger,
// WritableFileWriter, AutoRollLogger), which ends a node whose disk is merely full.

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdarg>
#include <cstddef>
#include <memory>

namespace kiwi::storage {

/// Swallows the lines. A simulation must have it: a real thread would flush a real one.
class NoInfoLog : public rocksdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char*, va_list) override {}
  /// Without it RocksDB does not roll to this one, and fails its assertion after all.
  std::size_t GetLogFileSize() const override { return 0; }
};

/// Forwards everything to `base`, and makes loggers that never fail.
std::shared_ptr<rocksdb::FileSystem> losing_info_lines(std::shared_ptr<rocksdb::FileSystem> base);

}  // namespace kiwi::storage
