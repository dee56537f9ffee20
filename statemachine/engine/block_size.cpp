#include "statemachine/engine/block_size.hpp"

#include "rocksdb/slice.h"

namespace kiwi {
namespace {

class BlockEnds final : public rocksdb::FlushBlockPolicy {
 public:
  /// True: the block ends before this row.
  bool Update(const rocksdb::Slice& key, const rocksdb::Slice& value) override {
    const auto row_bytes = key.size() + value.size();
    const bool ends =
        rows_ > 0 && bytes_ + row_bytes > (rows_ < kLeastBlockRows ? kMostBlockBytes : kUsualBlockBytes);
    if (ends)
      rows_ = bytes_ = 0;
    ++rows_;
    bytes_ += row_bytes;
    return ends;
  }

 private:
  std::size_t rows_ = 0, bytes_ = 0;  // of the open block
};

class BlockEndsFactory final : public rocksdb::FlushBlockPolicyFactory {
 public:
  const char* Name() const override { return "KiwiBlocksSizedByRows"; }
  rocksdb::FlushBlockPolicy* NewFlushBlockPolicy(const rocksdb::BlockBasedTableOptions&,
                                                 const rocksdb::BlockBuilder&) const override {
    return new BlockEnds;
  }
};

}  // namespace

std::shared_ptr<rocksdb::FlushBlockPolicyFactory> blocks_sized_by_rows() {
  return std::make_shared<BlockEndsFactory>();
}

}  // namespace kiwi
