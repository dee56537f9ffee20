// The segment log passes the conformance suite, and broken stores fail the check that is about their fault.
// The RocksDB store's suite is in examples/lock_service/lock_table_test.cpp.

#include <gmock/gmock.h>
#include <rocksdb/env.h>

#include <filesystem>
#include <kiwi/testing/conformance.hpp>
#include <map>
#include <sstream>

#include "failure_of.hpp"

namespace kiwi {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

KIWI_CONFORMANCE_SUITE(SegmentLog, log_store_checks({}));

using Write = std::function<rocksdb::Status(LogStorage& sound, LogBatch batch)>;

/// The RocksDB store with another write().
class Rewritten final : public LogStorage {
 public:
  Rewritten(std::unique_ptr<LogStorage> sound, Write write)
      : sound_(std::move(sound)), write_(std::move(write)) {}
  rocksdb::Status write(const LogBatch& batch) override { return write_(*sound_, batch); }
  rocksdb::Status read_state(std::string& state) override { return sound_->read_state(state); }
  rocksdb::Status read_entry(std::uint64_t index, std::string& entry) override {
    return sound_->read_entry(index, entry);
  }

 private:
  std::unique_ptr<LogStorage> sound_;
  Write write_;
};

std::string failure_with(const char* check, const Write& write) {
  const auto open = [write](const LogLocation& where, std::unique_ptr<LogStorage>& storage) {
    auto status = rocksdb_log_storage().open(where, storage);
    storage = std::make_unique<Rewritten>(std::move(storage), write);
    return status;
  };
  return failure_of(log_store_checks({"broken", open}), check);
}

TEST(BrokenLogStore, PurgesOneEntryTooMany) {
  const auto failure = failure_with("purge", [](LogStorage& sound, LogBatch batch) {
    batch.purge_to += batch.purge_to != 0 ? 1 : 0;
    return sound.write(batch);
  });
  EXPECT_THAT(failure, AllOf(HasSubstr("purge to"), HasSubstr("NotFound")));
}

TEST(BrokenLogStore, KeepsTruncatedEntries) {
  const auto failure = failure_with("truncate", [](LogStorage& sound, LogBatch batch) {
    if (std::exchange(batch.truncate_from, 0) != 0)
      batch.entries.clear();
    return sound.write(batch);
  });
  EXPECT_THAT(failure, HasSubstr("was truncated, and is back"));
}

TEST(BrokenLogStore, SkipsBatchesWithoutEntries) {
  const auto failure = failure_with("vote", [](LogStorage& sound, const LogBatch& batch) {
    return batch.entries.empty() && batch.first_index > 1 ? rocksdb::Status::OK() : sound.write(batch);
  });
  EXPECT_THAT(failure, HasSubstr("the state is not the newest"));
}

TEST(BrokenLogStore, WritesTheStateBeforeTheEntries) {
  const auto failure = failure_with("power_failure", [](LogStorage& sound, const LogBatch& batch) {
    const auto status = sound.write({0, 0, 0, {}, batch.state});
    return status.ok() ? sound.write(batch) : status;
  });
  EXPECT_THAT(failure, AllOf(HasSubstr("power failure in batch 1 "), HasSubstr("must be atomic")));
}

TEST(BrokenLogStore, HidesErrors) {
  const auto failure = failure_with("failed_sync", [](LogStorage& sound, const LogBatch& batch) {
    sound.write(batch).PermitUncheckedError();
    return rocksdb::Status::OK();
  });
  EXPECT_THAT(failure, AllOf(HasSubstr("write() returned OK"), HasSubstr("Return the error")));
}

TEST(BrokenLogStore, HasAFixedSlotForTheState) {
  const auto failure = failure_with("large", [](LogStorage& sound, LogBatch batch) {
    batch.state = batch.state.substr(0, 4096);
    return sound.write(batch);
  });
  EXPECT_THAT(failure, AllOf(HasSubstr("the largest membership"), HasSubstr("checksum mismatch")));
}

TEST(BrokenLogStore, HasLengthsOf24Bits) {
  const auto failure = failure_with("large", [](LogStorage& sound, LogBatch batch) {
    for (auto& entry : batch.entries) entry.resize(entry.size() % (1U << 24));
    return sound.write(batch);
  });
  EXPECT_THAT(failure, AllOf(HasSubstr("after batch 3 "), HasSubstr("reading from entry")));
}

TEST(BrokenLogStore, Throws) {
  const auto failure = failure_with(
      "append", [](LogStorage&, const LogBatch&) -> rocksdb::Status { throw std::runtime_error("no luck"); });
  EXPECT_THAT(failure, HasSubstr("the log store threw: no luck"));
}

/// Appends each batch to one file, and trusts whatever it can read there.
class NaiveLog final : public LogStorage {
 public:
  explicit NaiveLog(bool syncs) : syncs_(syncs) {}

  rocksdb::Status open(const LogLocation& where) {
    const auto path = where.dir + "/batches";
    std::string bytes;
    rocksdb::ReadFileToString(where.env, path, &bytes).PermitUncheckedError();
    std::istringstream in(bytes);
    for (std::uint64_t index = 0, size = 0; in >> index >> size && in.get() == ' ' && size < bytes.size();) {
      std::string value(size, '\0');
      if (in.read(value.data(), static_cast<std::streamsize>(size)))
        values_[index] = value;
    }
    std::unique_ptr<rocksdb::Directory> dir;
    auto status = where.env->ReopenWritableFile(path, &file_, {});
    if (status.ok())
      status = where.env->NewDirectory(where.dir, &dir);
    return status.ok() ? dir->Fsync() : status;
  }
  rocksdb::Status write(const LogBatch& batch) override {
    std::string bytes;
    const auto put = [&](std::uint64_t index, const std::string& value) {
      values_[index] = value;
      bytes += std::to_string(index) + " " + std::to_string(value.size()) + " " + value;
    };
    for (std::size_t i = 0; i < batch.entries.size(); ++i) put(batch.first_index + i, batch.entries[i]);
    put(0, batch.state);
    const auto status = file_->Append(bytes);
    return status.ok() && syncs_ ? file_->Sync() : status;
  }
  rocksdb::Status read_state(std::string& state) override { return read_entry(0, state); }
  rocksdb::Status read_entry(std::uint64_t index, std::string& entry) override {
    entry = values_[index];
    return entry.empty() ? rocksdb::Status::NotFound() : rocksdb::Status::OK();
  }

 private:
  bool syncs_;
  std::map<std::uint64_t, std::string> values_;
  std::unique_ptr<rocksdb::WritableFile> file_;
};

std::vector<ConformanceCheck> naive_checks(bool syncs) {
  return log_store_checks({"naive", [syncs](const LogLocation& where, std::unique_ptr<LogStorage>& storage) {
                             auto log = std::make_unique<NaiveLog>(syncs);
                             auto status = log->open(where);
                             storage = std::move(log);
                             return status;
                           }});
}

TEST(BrokenLogStore, DoesNotSync) {
  EXPECT_EQ(failure_of(naive_checks(false), "reopen"), "");
  EXPECT_THAT(failure_of(naive_checks(false), "power_failure"),
              AllOf(HasSubstr("of what was not synced"), HasSubstr("Sync the file")));
  EXPECT_THAT(failure_of(naive_checks(false), "failed_sync"), HasSubstr("without one sync"));
}

TEST(BrokenLogStore, TrustsThePageCacheAfterAFailedSync) {
  EXPECT_THAT(failure_of(naive_checks(true), "failed_sync"),
              AllOf(HasSubstr("the store opened, then the power failed"), HasSubstr("page cache")));
}

TEST(BrokenLogStore, FallsBackToAnEarlierStateAtDamage) {
  EXPECT_THAT(failure_of(naive_checks(true), "corruption"), HasSubstr("opened without an error"));
}

TEST(BrokenLogStore, BypassesTheEnv) {
  const auto open = [](LogLocation where, std::unique_ptr<LogStorage>& storage) {
    std::filesystem::create_directories(where.dir);
    where.env = rocksdb::Env::Default();
    return rocksdb_log_storage().open(where, storage);
  };
  EXPECT_THAT(failure_of(log_store_checks({"direct", open}), "power_failure"),
              HasSubstr("FileAccess::direct"));
  for (const auto& check : log_store_checks({"direct", open}, FileAccess::direct))
    EXPECT_NE(check.name, "power_failure");
}

}  // namespace
}  // namespace kiwi
