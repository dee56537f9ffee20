// When RocksDB's jobs are bounded in what they write, and when somebody would wait for them.

#include "storage/db/job_pace.hpp"

#include <rocksdb/db.h>
#include <rocksdb/rate_limiter.h>

#include <chrono>
#include <future>

#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

class JobsOfADatabase : public ::testing::Test {
 protected:
  void SetUp() override {
    rocksdb::Options options;
    options.create_if_missing = true;
    options.disable_auto_compactions = true;
    options.level0_file_num_compaction_trigger = 2;
    pace_ = JobPace::set(options);
    rocksdb::DB* db = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(options, dir_.path(), &db).ok());
    db_.reset(db);
    limiter_ = options.rate_limiter;
    info_.cf_name = sealed_.cf_name = rocksdb::kDefaultColumnFamilyName;
  }
  void flush_something() {
    ASSERT_TRUE(db_->Put({}, "key", std::string(1000, 'x')).ok());
    ASSERT_TRUE(db_->Flush({}).ok());
  }
  std::int64_t bytes_that_waited() const { return limiter_->GetTotalBytesThrough(); }

  TempDir dir_;
  std::shared_ptr<JobPace> pace_;
  std::shared_ptr<rocksdb::RateLimiter> limiter_;
  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::FlushJobInfo info_;
  rocksdb::MemTableInfo sealed_;
};

TEST_F(JobsOfADatabase, AreBoundedOnceItIsOpen) {
  EXPECT_FALSE(pace_->bounded()) << "who opens a database waits for what it does";
  JobPace::begin(*db_);
  EXPECT_TRUE(pace_->bounded());
  flush_something();
  EXPECT_GE(bytes_that_waited(), 1000);
}

TEST_F(JobsOfADatabase, HurryWhileSomebodyWaits) {
  flush_something();
  const auto before = bytes_that_waited();
  {
    const JobPace::Hurry one(*db_);
    { const JobPace::Hurry another(*db_); }
    EXPECT_FALSE(pace_->bounded());
    flush_something();
  }
  EXPECT_EQ(bytes_that_waited(), before);
  EXPECT_TRUE(pace_->bounded());
}

TEST_F(JobsOfADatabase, HurryWhenTheDatabaseIsToBeClosed) {
  flush_something();
  JobPace::end(*db_);
  EXPECT_FALSE(pace_->bounded());
}

/// RocksDB's own limiter left one of them waiting for ever.
TEST_F(JobsOfADatabase, AllGoOnThatWaitAtTheSameTime) {
  flush_something();
  std::vector<std::future<void>> jobs;
  for (int job = 0; job < 3; ++job)
    jobs.push_back(std::async(std::launch::async, [this] {
      for (int i = 0; i < 10; ++i)
        limiter_->Request(limiter_->GetSingleBurstBytes(), rocksdb::Env::IO_HIGH, nullptr);
    }));
  for (auto& job : jobs) ASSERT_EQ(job.wait_for(std::chrono::seconds(60)), std::future_status::ready);
}

TEST_F(JobsOfADatabase, HurryWhenTheNextMemtableIsFullBeforeTheFlushIsOver) {
  pace_->OnMemTableSealed(sealed_);
  pace_->OnFlushBegin(db_.get(), info_);
  EXPECT_TRUE(pace_->bounded());
  auto other = sealed_;
  other.cf_name = "other";
  pace_->OnMemTableSealed(other);
  EXPECT_TRUE(pace_->bounded()) << "that family has no flush that takes long";
  pace_->OnMemTableSealed(sealed_);
  EXPECT_FALSE(pace_->bounded());
  pace_->OnFlushCompleted(db_.get(), info_);
  EXPECT_TRUE(pace_->bounded());
}

TEST_F(JobsOfADatabase, HurryWhenTablesPileUpUntilTheyAreMerged) {
  for (int tables = 1; tables <= 3; ++tables) {
    flush_something();
    EXPECT_TRUE(pace_->bounded()) << tables;
  }
  flush_something();
  EXPECT_FALSE(pace_->bounded());
  ASSERT_TRUE(db_->CompactRange({}, nullptr, nullptr).ok());
  EXPECT_TRUE(pace_->bounded());
}

}  // namespace
}  // namespace kiwi::storage
