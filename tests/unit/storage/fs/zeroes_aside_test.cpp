// The next stretch of zeroes of a write-ahead-log file, written by somebody else in time, too late, or not at
// all.

#include "storage/fs/zeroes_aside.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <utility>
#include <vector>

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::uint64_t kStretch = 1 << 20;
/// Whoever does not wait is done by then. A slow machine makes the check weaker, never wrong.
constexpr std::chrono::milliseconds kNotYet{50};

/// What became of the file, outliving the handle.
struct Seen {
  std::uint64_t from = 0, to = 0;  // zeroes written, one piece behind the other
  std::uint64_t synced_to = 0;
  IOStatus append_fails, sync_fails;
  std::function<void()> before_sync = [] {};
};

class Handle : public rocksdb::FSWritableFile {
 public:
  explicit Handle(std::shared_ptr<Seen> seen) : seen_(std::move(seen)) {}
  IOStatus PositionedAppend(const Slice& data, std::uint64_t at, const IOOptions&, IODebugContext*) override {
    EXPECT_EQ(data.ToStringView().find_first_not_of('\0'), std::string_view::npos);
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(data.data()) % GetRequiredBufferAlignment(), 0u);
    if (seen_->to == 0)
      seen_->from = seen_->to = at;
    EXPECT_EQ(at, seen_->to);
    if (seen_->append_fails.ok())
      seen_->to += data.size();
    return seen_->append_fails;
  }
  IOStatus Sync(const IOOptions&, IODebugContext*) override {
    seen_->before_sync();
    if (seen_->sync_fails.ok())
      seen_->synced_to = seen_->to;
    return seen_->sync_fails;
  }
  IOStatus Append(const Slice&, const IOOptions&, IODebugContext*) override {
    return IOStatus::NotSupported();
  }
  IOStatus Append(const Slice&, const IOOptions&, const rocksdb::DataVerificationInfo&,
                  IODebugContext*) override {
    return IOStatus::NotSupported();
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }

 private:
  std::shared_ptr<Seen> seen_;
};

struct ZeroesAsideTest : testing::Test {
  void work() {
    for (const auto& job : std::exchange(jobs, {})) job();
  }

  /// Goes on with go_on.
  std::future<void> work_until_the_first_sync() {
    seen->before_sync = [this, first = true]() mutable {
      if (std::exchange(first, false)) {
        syncing.set_value();
        go_on.get_future().wait();
      }
    };
    auto working = std::async(std::launch::async, [this] { work(); });
    syncing.get_future().wait();
    return working;
  }

  std::promise<void> syncing, go_on;
  std::shared_ptr<Seen> seen = std::make_shared<Seen>();
  std::vector<std::function<void()>> jobs;
  ZeroesAside aside{std::make_unique<Handle>(seen), [this](auto job) { jobs.push_back(std::move(job)); },
                    kStretch};
};

TEST_F(ZeroesAsideTest, TheNextStretchIsThereBeforeItIsNeeded) {
  EXPECT_EQ(aside.reach(100, kStretch), kStretch);
  EXPECT_TRUE(jobs.empty()) << "more than half is left";
  EXPECT_EQ(aside.reach(600'000, kStretch), kStretch);
  EXPECT_EQ(aside.reach(700'000, kStretch), kStretch);
  ASSERT_EQ(jobs.size(), 1u);
  work();
  EXPECT_EQ(seen->from, kStretch);
  EXPECT_EQ(seen->synced_to, 2 * kStretch);
  EXPECT_EQ(aside.reach(800'000, kStretch), 2 * kStretch);
  EXPECT_TRUE(jobs.empty());
  EXPECT_EQ(aside.reach(1'800'000, 2 * kStretch), 2 * kStretch);
  work();
  EXPECT_EQ(seen->synced_to, 3 * kStretch);
}

TEST_F(ZeroesAsideTest, ShortAppendsGetTheirZeroesALittleAtATime) {
  int syncs = 0;
  seen->before_sync = [&] { ++syncs; };
  std::uint64_t to = kStretch;
  for (std::uint64_t end = 8000; end < 4 * kStretch; end += 8000) {
    const auto before = std::exchange(to, aside.reach(end, to));
    ASSERT_LE(to - before, kStretch / 8);
    ASSERT_GE(to, end + kStretch / 4) << "in time";
    ASSERT_LE(to, std::max(kStretch, seen->to));
    work();
  }
  EXPECT_EQ(syncs, 3) << "one for each stretch";
}

TEST_F(ZeroesAsideTest, WhoNeedsThemBeforeTheWorkBeganWritesThemHimself) {
  aside.reach(600'000, kStretch);
  EXPECT_EQ(aside.reach(kStretch + 1, kStretch), kStretch);
  work();
  EXPECT_EQ(seen->to, 0u) << "records may lie there by now";
  aside.reach(1'800'000, 2 * kStretch);
  work();
  EXPECT_EQ(seen->from, 2 * kStretch);
}

TEST_F(ZeroesAsideTest, WhoNeedsThemWhileTheyAreWrittenWaits) {
  aside.reach(600'000, kStretch);
  auto working = work_until_the_first_sync();
  EXPECT_EQ(aside.reach(900'000, kStretch), kStretch) << "there is enough for this one";
  auto needed = std::async(std::launch::async, [this] { return aside.reach(kStretch + 1, kStretch); });
  EXPECT_EQ(needed.wait_for(kNotYet), std::future_status::timeout);
  go_on.set_value();
  EXPECT_EQ(needed.get(), 2 * kStretch);
}

TEST_F(ZeroesAsideTest, TheEndWaitsForWhatIsBeingWritten) {
  aside.reach(600'000, kStretch);
  auto working = work_until_the_first_sync();
  auto end = std::async(std::launch::async, [this] { aside.stop(); });
  EXPECT_EQ(end.wait_for(kNotYet), std::future_status::timeout);
  go_on.set_value();
  end.get();
  EXPECT_EQ(seen->synced_to, 2 * kStretch);
}

TEST_F(ZeroesAsideTest, AFullDiskIsForWhoeverNeedsTheRoom) {
  seen->append_fails = IOStatus::NoSpace("full");
  aside.reach(600'000, kStretch);
  work();
  EXPECT_EQ(aside.reach(kStretch + 1, kStretch), kStretch);
  EXPECT_TRUE(aside.failure().ok());
  aside.reach(1'800'000, 2 * kStretch);
  EXPECT_TRUE(jobs.empty()) << "no more are tried";
}

TEST_F(ZeroesAsideTest, AFailedSyncIsTold) {
  seen->sync_fails = IOStatus::IOError("lost");
  aside.reach(600'000, kStretch);
  EXPECT_TRUE(aside.failure().ok());
  work();
  EXPECT_TRUE(aside.failure().IsIOError());
  EXPECT_EQ(aside.reach(kStretch + 1, kStretch), kStretch);
}

TEST_F(ZeroesAsideTest, WhoAsksDuringASyncHearsHowItEnded) {
  seen->sync_fails = IOStatus::IOError("lost");
  aside.reach(600'000, kStretch);
  auto working = work_until_the_first_sync();
  auto told = std::async(std::launch::async, [this] { return aside.failure(); });
  EXPECT_EQ(told.wait_for(kNotYet), std::future_status::timeout);
  go_on.set_value();
  EXPECT_TRUE(told.get().IsIOError());
}

TEST_F(ZeroesAsideTest, NothingIsWrittenAfterTheEnd) {
  aside.reach(600'000, kStretch);
  aside.stop();
  work();
  EXPECT_EQ(seen->to, 0u);
}

TEST_F(ZeroesAsideTest, NothingIsAskedForBehindAnOddEnd) {
  aside.reach(900'000, 900'001);  // the file was cut there
  EXPECT_TRUE(jobs.empty());
}

}  // namespace
}  // namespace kiwi::storage
