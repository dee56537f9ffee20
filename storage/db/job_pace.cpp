#include "storage/db/job_pace.hpp"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/rate_limiter.h>

#include <algorithm>
#include <atomic>
#include <charconv>
#include <utility>

namespace kiwi::storage {

/// A bound that can be lifted. Not RocksDB's own GenericRateLimiter: in 7.8 two jobs that wait there at the
/// same time can leave one waiting for ever (seen with the flushes of the log's two families), and it asserts
/// that a request is not larger than the rate allows at once, which a rate that falls meanwhile would break.
///
/// Each request takes its stretch of time behind those before, and waits until that begins. Nobody has to be
/// woken by another.
class BoundedWrites : public rocksdb::RateLimiter {
 public:
  BoundedWrites(rocksdb::Env& env, std::int64_t bytes_per_second)
      : env_(env), bytes_per_second_(bytes_per_second) {}

  void lift(bool lifted) { lifted_.store(lifted, std::memory_order_relaxed); }
  bool lifted() const { return lifted_.load(std::memory_order_relaxed); }

  using RateLimiter::Request;
  void Request(std::int64_t bytes, rocksdb::Env::IOPriority, rocksdb::Statistics*) override {
    if (lifted())
      return;
    const auto now = now_us();
    std::uint64_t begin = 0;
    {
      const std::lock_guard lock(mutex_);
      begin = std::max(free_from_us_, now);
      free_from_us_ = begin + static_cast<std::uint64_t>(bytes * 1'000'000 / bytes_per_second_);
      bytes_ += bytes;
      ++requests_;
    }
    // In short pieces, so that a lifted bound is soon felt.
    for (auto at = now; at < begin && !lifted(); at = now_us())
      env_.SleepForMicroseconds(static_cast<int>(std::min<std::uint64_t>(begin - at, kPieceUs)));
  }
  void SetBytesPerSecond(std::int64_t) override {}  // nobody does
  /// As much as one piece of time takes.
  std::int64_t GetSingleBurstBytes() const override { return bytes_per_second_ * kPieceUs / 1'000'000; }
  std::int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority) const override {
    const std::lock_guard lock(mutex_);
    return bytes_;
  }
  std::int64_t GetTotalRequests(rocksdb::Env::IOPriority) const override {
    const std::lock_guard lock(mutex_);
    return requests_;
  }
  std::int64_t GetBytesPerSecond() const override { return bytes_per_second_; }

 private:
  static constexpr std::int64_t kPieceUs = 5000;

  /// Of a clock that nobody sets.
  std::uint64_t now_us() const { return env_.NowNanos() / 1000; }

  rocksdb::Env& env_;
  const std::int64_t bytes_per_second_;
  std::atomic<bool> lifted_{true};
  mutable std::mutex mutex_;
  std::uint64_t free_from_us_ = 0;  // by the Env's clock
  std::int64_t bytes_ = 0, requests_ = 0;
};

JobPace::JobPace(std::shared_ptr<BoundedWrites> writes, int most_tables)
    : writes_(std::move(writes)), most_tables_(most_tables) {}

std::shared_ptr<JobPace> JobPace::set(rocksdb::Options& options) {
  auto writes = std::make_shared<BoundedWrites>(*options.env, kBytesPerSecond);
  options.rate_limiter = writes;
  const int trigger = options.level0_file_num_compaction_trigger;
  std::shared_ptr<JobPace> pace(new JobPace(std::move(writes), trigger + trigger / 2));
  options.listeners.push_back(pace);
  return pace;
}

JobPace* JobPace::of(rocksdb::DB& db) {
  const auto options = db.GetDBOptions();
  for (const auto& listener : options.listeners)
    if (auto* pace = dynamic_cast<JobPace*>(listener.get()))
      return pace;
  return nullptr;
}

void JobPace::begin(rocksdb::DB& db) {
  if (auto* pace = of(db))
    pace->look_at_tables(db);
}

void JobPace::end(rocksdb::DB& db) {
  if (auto* pace = of(db))
    pace->hurry(1);
}

bool JobPace::bounded() const { return !writes_->lifted(); }

void JobPace::decide() { writes_->lift(!behind_.empty() || tables_pile_up_ || waiting_ != 0); }

void JobPace::hurry(int more) {
  const std::lock_guard lock(mutex_);
  waiting_ += more;
  decide();
}

void JobPace::OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo& info) {
  const std::lock_guard lock(mutex_);
  flushing_.insert(info.cf_name);
}

void JobPace::OnMemTableSealed(const rocksdb::MemTableInfo& info) {
  const std::lock_guard lock(mutex_);
  if (flushing_.contains(info.cf_name))
    behind_.insert(info.cf_name);
  decide();
}

void JobPace::OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) {
  {
    const std::lock_guard lock(mutex_);
    flushing_.erase(info.cf_name);
    behind_.erase(info.cf_name);
  }
  look_at_tables(*db);
}

void JobPace::OnExternalFileIngested(rocksdb::DB* db, const rocksdb::ExternalFileIngestionInfo&) {
  look_at_tables(*db);
}

void JobPace::OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) {
  look_at_tables(*db);
}

void JobPace::look_at_tables(rocksdb::DB& db) {
  std::string text;
  int tables = 0;
  if (db.GetProperty(rocksdb::DB::Properties::kNumFilesAtLevelPrefix + "0", &text))
    std::from_chars(text.data(), text.data() + text.size(), tables);
  const std::lock_guard lock(mutex_);
  tables_pile_up_ = tables > most_tables_;
  decide();
}

}  // namespace kiwi::storage
