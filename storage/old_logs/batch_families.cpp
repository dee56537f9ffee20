#include "storage/old_logs/batch_families.hpp"

#include <rocksdb/write_batch.h>

#include "storage/db/wal_file.hpp"
#include "storage/fs/little_endian.hpp"
#include "storage/log/log_format.hpp"
#include "storage/old_logs/row_format.hpp"

namespace kiwi::storage {
namespace {

constexpr std::uint8_t kFull = 1, kLast = 4;

/// The payload of the record at `offset`, fragments put together, unchecked. Empty: the framing is bad.
std::string payload_at(std::string_view file, std::uint64_t offset) {
  std::string payload;
  for (auto at = skip_block_filler(offset);; at = skip_block_filler(at)) {
    if (at + kWalHeaderBytes > file.size()) {
      return {};
    }
    const auto length = load_little<std::uint16_t>(file.data() + at + 4);
    const auto type = static_cast<std::uint8_t>(file[at + 6]);
    at += kWalHeaderBytes;
    if (type < kFull || type > kLast || at + length > file.size()) {
      return {};
    }
    payload.append(file.substr(at, length));
    at += length;
    if (type == kFull || type == kLast) {
      return payload;
    }
  }
}

/// RocksDB stops the process (an assertion) when a handler does not take these, which a flipped bit can make
/// of anything.
class Handler : public rocksdb::WriteBatch::Handler {
 public:
  rocksdb::Status MarkBeginPrepare(bool) override { return mark(); }
  rocksdb::Status MarkEndPrepare(const rocksdb::Slice&) override { return mark(); }
  rocksdb::Status MarkNoop(bool) override { return mark(); }
  rocksdb::Status MarkRollback(const rocksdb::Slice&) override { return mark(); }
  rocksdb::Status MarkCommit(const rocksdb::Slice&) override { return mark(); }
  rocksdb::Status MarkCommitWithTimestamp(const rocksdb::Slice&, const rocksdb::Slice&) override {
    return mark();
  }

 protected:
  virtual void marked() = 0;

 private:
  rocksdb::Status mark() {
    marked();
    return rocksdb::Status::OK();
  }
};

std::string name_of_row(std::string_view key) {
  if (is_entry_key(key)) {
    return "entry " + to_string(last_index_of_key(key));
  }
  if (is_run_key(key)) {
    return "entries up to " + to_string(last_index_of_key(key));
  }
  if (is_binding_key(key)) {
    return "a peer binding";
  }
  if (key == kMembersKey) {
    return "the membership as of the purge point";
  }
  if (key == kStateKey) {
    return "the vote and the ends of the log";
  }
  return key == kIdentityKey ? "the identity" : "a row that is not of a log";
}

/// Stops at the first operation that is not in its family.
class Families : public Handler {
 public:
  explicit Families(std::uint32_t format) : format_(format), entries_(family_of_entries(format)) {}

  rocksdb::Status PutCF(std::uint32_t family, const rocksdb::Slice& key, const rocksdb::Slice&) override {
    return look(family, key);
  }
  rocksdb::Status DeleteCF(std::uint32_t family, const rocksdb::Slice& key) override {
    return look(family, key);
  }
  rocksdb::Status DeleteRangeCF(std::uint32_t family, const rocksdb::Slice& begin,
                                const rocksdb::Slice&) override {
    return look(family, begin);
  }
  rocksdb::Status SingleDeleteCF(std::uint32_t, const rocksdb::Slice&) override { return unknown(); }
  rocksdb::Status MergeCF(std::uint32_t, const rocksdb::Slice&, const rocksdb::Slice&) override {
    return unknown();
  }
  void LogData(const rocksdb::Slice&) override {}
  void marked() override { unknown().PermitUncheckedError(); }

  std::string why;

 private:
  rocksdb::Status look(std::uint32_t family, const rocksdb::Slice& key) {
    const bool is_entries = is_entries_key(key.ToStringView());
    const auto right = is_entries ? entries_ : 0;
    if (is_entries && !is_key_of_format(key.ToStringView(), format_)) {
      why = name_of_row(key.ToStringView()) + " in a row that is not of format " + std::to_string(format_);
      return rocksdb::Status::Corruption();
    }
    if (family == right) {
      return rocksdb::Status::OK();
    }
    why = name_of_row(key.ToStringView()) + " is in column family " + std::to_string(family) +
          " and must be in " + std::to_string(right);
    return rocksdb::Status::Corruption();
  }
  rocksdb::Status unknown() {
    why = "an operation that no log has";
    return rocksdb::Status::Corruption();
  }

  std::uint32_t format_;
  std::uint32_t entries_;
};

}  // namespace

std::string foreign_family_in_batch(std::string_view file, std::uint64_t offset, std::uint32_t format) {
  Families families(format);
  const rocksdb::WriteBatch batch(payload_at(file, offset));
  if (const auto status = batch.Iterate(&families); !status.ok() && families.why.empty()) {
    return "a batch that cannot be read: " + status.ToString();
  }
  return families.why;
}

}  // namespace kiwi::storage
