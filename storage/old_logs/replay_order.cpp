#include "storage/old_logs/replay_order.hpp"

#include <rocksdb/write_batch.h>

#include "storage/fs/little_endian.hpp"

namespace kiwi::storage {

rocksdb::WalFilter::WalProcessingOption ReplayOrder::LogRecordFound(unsigned long long, const std::string&,
                                                                    const rocksdb::WriteBatch& batch,
                                                                    rocksdb::WriteBatch*, bool*) {
  const auto sequence = load_little<std::uint64_t>(batch.Data().data());  // how each batch begins
  if (sequence < next_sequence_) {
    return WalProcessingOption::kStopReplay;
  }
  next_sequence_ = sequence + batch.Count();
  return WalProcessingOption::kContinueProcessing;
}

}  // namespace kiwi::storage
