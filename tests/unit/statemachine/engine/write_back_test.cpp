// Changes reach the database late, many together, and from another thread. Nobody can tell, but by the clock.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <mutex>
#include <thread>

#include "rocksdb/env.h"
#include "rocksdb/file_system.h"
#include "tests/unit/statemachine/machine_fixture.hpp"
#include "tests/unit/statemachine/random_history.hpp"

namespace kiwi::test {
namespace {

/// Does what machines have to do aside, as the actor beside the state machine does.
class Aside {
 public:
  Aside() : thread_([this] { run(); }) {}
  ~Aside() {
    {
      const std::lock_guard lock(mutex_);
      over_ = true;
    }
    woken_.notify_one();
    thread_.join();
  }
  void give(std::function<void()> work) {
    {
      const std::lock_guard lock(mutex_);
      queue_.push_back(std::move(work));
    }
    woken_.notify_one();
  }
  std::size_t done() {
    const std::lock_guard lock(mutex_);
    return done_;
  }

 private:
  void run() {
    std::unique_lock lock(mutex_);
    for (;;) {
      woken_.wait(lock, [this] { return over_ || !queue_.empty(); });
      if (queue_.empty())
        return;
      auto work = std::move(queue_.front());
      queue_.pop_front();
      lock.unlock();
      work();
      lock.lock();
      ++done_;
    }
  }

  std::mutex mutex_;
  std::condition_variable woken_;
  std::deque<std::function<void()>> queue_;
  std::size_t done_ = 0;
  bool over_ = false;
  std::thread thread_;
};

struct Seen {
  std::vector<Reply> replies;
  std::vector<Reply> answers;  // of queries between the batches
  std::vector<std::uint64_t> deadlines;
  std::string digest;
  friend bool operator==(const Seen&, const Seen&) = default;
};

/// Applies the entries in batches, asks after each, and now and then walks over all keys or flushes.
Seen live_through(const std::vector<Entry>& entries, std::uint64_t unwritten_bytes,
                  std::uint64_t record_cache_bytes, Aside* aside) {
  const auto folder = Folder::in_memory();
  Machine machine(folder.path("data"), record_cache_bytes, three_nodes(), unwritten_bytes);
  std::mt19937_64 random(7);
  Seen seen;
  for (std::size_t from = 0; from < entries.size();) {
    const auto size = std::min<std::size_t>(entries.size() - from, 1 + random() % 20);
    const auto result = machine->apply({entries.begin() + static_cast<std::ptrdiff_t>(from),
                                        entries.begin() + static_cast<std::ptrdiff_t>(from + size)});
    if (!result) {
      ADD_FAILURE() << to_string(result.error());
      return seen;
    }
    seen.replies.insert(seen.replies.end(), result->replies.begin(), result->replies.end());
    seen.deadlines.push_back(result->next_deadline_ms);
    if (auto work = machine->work_aside(); work && aside != nullptr)
      aside->give(std::move(work));
    from += size;
    const auto now = machine->applied_state().stamp_ms;
    for (const char* key : {"key1", "key2", "key7", "key30", "key59"}) {
      seen.answers.push_back(machine.ask(now, {"GET", key}).reply);
      seen.answers.push_back(machine.ask(now, {"PTTL", key}).reply);
    }
    if (random() % 40 == 0)
      seen.answers.push_back(machine.ask(now, {"SCAN", "0", "COUNT", "1000"}).reply);
    seen.answers.push_back(machine.ask(now, {"DBSIZE"}).reply);
    if (random() % 60 == 0) {
      EXPECT_EQ(machine->flush().value(), machine->applied_state().applied.index);
    }
  }
  seen.digest = machine.digest();
  return seen;
}

TEST(WriteBack, HowMuchIsUnwrittenNeverMatters) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const auto entries = random_history(seed, 2000);
    const auto at_once = live_through(entries, 1, 256u << 10, nullptr);
    ASSERT_FALSE(at_once.digest.empty());
    for (const std::uint64_t bytes : {900u, 20'000u, 100'000'000u})
      for (const std::size_t cached : {0u, 16u << 10, 256u << 10})
        EXPECT_EQ(live_through(entries, bytes, cached, nullptr), at_once)
            << "seed " << seed << ", " << bytes << " bytes, " << cached << " cached";
  }
}

TEST(WriteBack, AnotherThreadThatDoesTheWorkNeverMatters) {
  Aside aside;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const auto entries = random_history(seed, 2000);
    const auto alone = live_through(entries, 1, 256u << 10, nullptr);
    for (const std::uint64_t bytes : {1u, 900u, 4000u})
      EXPECT_EQ(live_through(entries, bytes, 16u << 10, &aside), alone)
          << "seed " << seed << ", " << bytes << " bytes";
  }
  EXPECT_GT(aside.done(), 100u);
}

TEST(WriteBack, WhatIsTakenFromTheCacheCountsAsGathered) {
  // RocksDB has the values, reads have brought them to the cache, and each key gets a deadline.
  Folder folder;
  Machine machine(folder.path("data"), 8u << 20, three_nodes(), 1u << 20);
  const auto key = [](int i) { return "key" + std::to_string(i); };
  for (int i = 0; i < 500; ++i) machine.write({"SET", key(i), std::string(4000, 'x')});
  ASSERT_TRUE(machine->flush().has_value());
  machine.crash();
  machine.open();
  for (int i = 0; i < 500; ++i) machine.read("GET " + key(i));
  int write_backs = 0;
  for (int i = 0; i < 500; ++i) {
    machine.write("EXPIRE " + key(i) + " 1000");
    write_backs += machine->work_aside() ? 1 : 0;
  }
  EXPECT_GE(write_backs, 1) << "two megabytes are gathered, and one may be";
}

TEST(WriteBack, AnExpiryTimeThatKeepsMovingIsGatheredOnce) {
  const auto folder = Folder::in_memory();
  Machine machine(folder.path("data"), 0, three_nodes(), 4u << 10);
  machine.write("SET session v PX 5000");
  const auto flushed = machine->flush().value();
  for (int i = 0; i < 1000; ++i, ++machine.now_ms) {
    machine.write("SET session v PX 1000");
    ASSERT_EQ(machine.next_deadline_ms, machine.now_ms + 1000);
    ASSERT_FALSE(machine->work_aside() && i > 0) << "a write-back has begun after " << i;
  }
  EXPECT_EQ(machine->written(), flushed);
  ASSERT_TRUE(machine->flush());
  machine.crash();
  machine.open();
  machine.now_ms += 1000;
  machine.tick();
  EXPECT_EQ(machine->stats().keys, 0u);
  EXPECT_EQ(machine.next_deadline_ms, 0u) << "the first row of the index is gone too";
}

TEST(WriteBack, ACrashComesBackToWhatWasFlushedWhateverWasWritten) {
  Folder folder;
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 1500);
  machine.write("SET a 1");
  ASSERT_TRUE(machine->flush().has_value());
  const auto flushed = machine->applied_state().applied.index;
  for (int i = 0; i < 100; ++i) machine.write("INCR counter");
  EXPECT_EQ(machine->durable_applied(), flushed);
  machine.crash();
  machine.open();
  EXPECT_EQ(machine->applied_state().applied.index, flushed);
  EXPECT_EQ(machine.read("GET counter"), "(nil)");
  EXPECT_EQ(machine.read("GET a"), "\"1\"");
}

TEST(WriteBack, ALargeGenerationSurvivesACrashOnceItIsWritten) {
  Folder folder;
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 1 << 20);
  machine.write("SET small 1");
  ASSERT_TRUE(machine->flush().has_value());
  machine.write("SET other 2");
  machine.read("SCAN 0");  // brings it to the memtable, which no crash survives
  machine->work_aside();   // done already
  const auto flushed = machine->durable_applied();
  std::function<void()> work;
  int keys = 0;
  for (; keys < 1000 && !work; work = machine->work_aside()) {
    machine.write({"SET", "key" + std::to_string(keys), std::string(4000, 'x')});
    machine.write("PEXPIRE key" + std::to_string(keys) + " " + std::to_string(90'000'000 + keys % 10));
    ++keys;
  }
  ASSERT_TRUE(work);
  EXPECT_EQ(machine->durable_applied(), flushed);
  work();
  const auto written = machine->durable_applied();
  EXPECT_GE(written + 1, machine->applied_state().applied.index) << "it began before the last entry";
  machine.write("SET small 3");
  machine.crash();
  // As one that was being written leaves it.
  std::ofstream(folder.path("data") + "/new.sst") << "half a table";
  machine.open();
  EXPECT_FALSE(std::filesystem::exists(folder.path("data") + "/new.sst"));
  EXPECT_EQ(machine->applied_state().applied.index, written);
  EXPECT_EQ(machine.read("DBSIZE"), "(integer) " + std::to_string(keys + 2));
  EXPECT_EQ(machine.read("GET small"), "\"1\"");
  EXPECT_EQ(machine.read("GET other"), "\"2\"");
  EXPECT_EQ(machine.read("STRLEN key7"), "(integer) 4000");
  machine.now_ms += 90'000'005;
  machine.tick();
  EXPECT_EQ(machine.read("EXISTS key4 key7"), "(integer) 1") << "one deadline has passed";
}

TEST(WriteBack, AScrubKnowsWhatALargeGenerationWasWrittenAs) {
  Folder folder;
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 1 << 20);
  std::function<void()> work;
  for (int i = 0; i < 1000 && !work; work = machine->work_aside())
    machine.write({"SET", "key" + std::to_string(i++), std::string(4000, 'x')});
  ASSERT_TRUE(work);
  work();
  const auto all_tables = [&]() -> Result<void> {
    for (auto step = machine->scrub(1 << 20);; step = machine->scrub(1 << 20))
      if (!step || *step)
        return step ? Result<void>() : tl::unexpected(step.error());
  };
  ASSERT_TRUE(all_tables().has_value());
  std::filesystem::path largest;
  for (const auto& file : std::filesystem::directory_iterator(folder.path("data")))
    if (file.path().extension() == ".sst" && (largest.empty() || file.file_size() > file_size(largest)))
      largest = file.path();
  std::fstream table(largest, std::ios::in | std::ios::out | std::ios::binary);
  table.seekp(10'000);
  table.put('\x7f');
  table.close();
  const auto found = all_tables();
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().kind, StorageKind::corruption) << to_string(found.error());
}

/// The state after the first `count` entries, and nothing else.
std::string digest_after(const std::vector<Entry>& entries, std::uint64_t count) {
  const auto folder = Folder::in_memory();
  Machine machine(folder.path("data"));
  for (std::uint64_t i = 0; i < count; ++i) EXPECT_TRUE(machine->apply({entries[i]}).has_value());
  const auto digest = machine->digest_now();
  return digest && *digest ? (*digest)->hex : "";
}

TEST(WriteBack, ACrashWhileNewerChangesAreGatheredComesBackToAWholeState) {
  // RocksDB flushes by itself here, whenever its small memtable is full.
  Aside aside;
  std::size_t in_between = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    auto entries = random_history(seed, 3000);
    for (auto& entry : entries)
      if (entry.kind == EntryKind::command && entry.id.index.value % 3 == 0)
        entry.payload = encode_request({command_of(
            {"SET", "large" + std::to_string(entry.id.index.value % 40), std::string(900, 'v')})});
    const auto folder = Folder::in_memory();
    Machine machine(folder.path("data"), 16u << 10, three_nodes(), 5000, 64 << 10);
    std::mt19937_64 random(seed);
    std::uint64_t at = 0;
    for (int crashes = 0; crashes < 12; ++crashes) {
      const auto until = std::min<std::uint64_t>(entries.size(), at + 1 + random() % 500);
      for (; at < until; ++at) {
        ASSERT_TRUE(machine->apply({entries[at]}).has_value());
        if (auto work = machine->work_aside(); work && random() % 4 != 0)
          aside.give(std::move(work));
        if (random() % 100 == 0) {
          ASSERT_TRUE(machine->request_flush().has_value());
        }
      }
      const auto durable = machine->durable_applied();
      machine.crash();
      machine.open();
      const auto found = machine->applied_state().applied.index.value;
      ASSERT_GE(found, durable.value);
      ASSERT_LE(found, at);
      in_between += found > 0 && found < at;
      const auto digest = machine->digest_now();
      ASSERT_TRUE(digest.has_value() && *digest);
      ASSERT_EQ((*digest)->hex, digest_after(entries, found)) << "seed " << seed << ", back at " << found;
      at = found;
    }
  }
  EXPECT_GT(in_between, 10u);
}

TEST(WriteBack, AFlushThatIsAskedForWaitsForNobodyAndComesAllTheSame) {
  Folder folder;
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 1 << 20);
  for (int i = 0; i < 100; ++i) machine.write("INCR counter");
  const auto wanted = machine->applied_state().applied.index;
  ASSERT_TRUE(machine->request_flush().has_value());
  auto work = machine->work_aside();
  ASSERT_TRUE(work) << "what is to be flushed must be written first, by somebody else";
  machine.write("INCR counter");
  EXPECT_LT(machine->durable_applied(), wanted);
  work();
  for (int i = 0; i < 1000 && machine->durable_applied() < wanted; ++i) {
    machine.write("INCR counter");
    std::this_thread::sleep_for(std::chrono::milliseconds(10));  // RocksDB's own thread flushes
  }
  EXPECT_GE(machine->durable_applied(), wanted);
}

// The raft actor asks until it hears that enough is durable, so once more after the table has joined. A
// second, small generation would push the large one out of memory, and the newest values would be read from
// the disk.
TEST(WriteBack, ToAskAgainForAFlushThatIsJustOverBeginsNoOther) {
  Folder folder;
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 1 << 20);
  for (int i = 0; i < 100; ++i) machine.write({"SET", "key" + std::to_string(i), std::string(4000, 'v')});
  ASSERT_TRUE(machine->request_flush().has_value());
  const auto work = machine->work_aside();
  ASSERT_TRUE(work);
  machine.write("SET later 1");
  work();
  ASSERT_TRUE(machine->request_flush().has_value());
  EXPECT_EQ(machine->durable_applied(), Index(100));
  EXPECT_FALSE(machine->work_aside());
  ASSERT_TRUE(machine->request_flush().has_value());
  EXPECT_TRUE(machine->work_aside()) << "who has heard that, and asks, wants more";
}

TEST(WriteBack, FiguresCanBeAskedForWhileASnapshotIsBuilt) {
  const auto folder = Folder::in_memory();
  Machine machine(folder.path("data"), 256u << 10, three_nodes(), 2000);
  auto builder = machine->get_snapshot_builder();
  ASSERT_TRUE(builder.has_value());
  std::atomic<bool> over = false;
  std::thread other([&] {
    for (int i = 0; i < 20; ++i)
      EXPECT_TRUE((*builder)->build_snapshot(folder.path("snapshots" + std::to_string(i))).has_value());
    over = true;
  });
  std::uint64_t entries = 0;
  while (!over) {
    machine.write("INCR counter");
    ++entries;
    EXPECT_EQ(machine->stats().keys, 1u);
    EXPECT_GE(machine->applied_state().applied.index, machine->durable_applied());
  }
  other.join();
  EXPECT_EQ(machine.read("GET counter"), "\"" + std::to_string(entries) + "\"");
}

TEST(WriteBack, ASnapshotHoldsWhatWasAppliedBeforeItWasAskedFor) {
  const auto folder = Folder::in_memory();
  Machine machine(folder.path("data"));
  auto builder = machine->get_snapshot_builder();
  ASSERT_TRUE(builder.has_value());
  machine.write("SET a 1");
  const auto first = (*builder)->build_snapshot(folder.path("snapshots"));
  ASSERT_TRUE(first.has_value()) << to_string(first.error());
  EXPECT_EQ(first->meta.last_log_id, machine->applied_state().applied);
  // From another thread, while entries are applied.
  std::thread other([&] {
    const auto snapshot = (*builder)->build_snapshot(folder.path("snapshots"));
    ASSERT_TRUE(snapshot.has_value()) << to_string(snapshot.error());
    EXPECT_GE(snapshot->meta.last_log_id.index, first->meta.last_log_id.index);
  });
  for (int i = 0; i < 2000; ++i) machine.write("INCR counter");
  other.join();
  EXPECT_EQ(machine.read("GET counter"), "\"2000\"");
}

TEST(WriteBack, TheBuilderOfAMachineThatIsGoneSaysSo) {
  Folder folder;
  Machine machine(folder.path("data"));
  auto builder = machine->get_snapshot_builder();
  machine.write("SET a 1");
  machine.crash();
  const auto snapshot = (*builder)->build_snapshot(folder.path("snapshots"));
  ASSERT_FALSE(snapshot.has_value());
  EXPECT_EQ(snapshot.error().kind, StorageKind::unavailable);
}

/// A disk that has as much left as the test says, whatever is written.
class Left : public rocksdb::FileSystemWrapper {
 public:
  explicit Left(std::uint64_t left) : FileSystemWrapper(rocksdb::FileSystem::Default()), bytes(left) {}
  const char* Name() const override { return "Left"; }
  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, std::uint64_t* free,
                                 rocksdb::IODebugContext*) override {
    *free = bytes;
    return rocksdb::IOStatus::OK();
  }
  std::atomic<std::uint64_t> bytes;
};

constexpr std::uint64_t kShrinksAfter = 100;

/// Of commands with 64 KiB each that are applied before the first of them is in the database. `later`: of
/// room, after kShrinksAfter of them.
std::uint64_t gathered_with_room_for(std::uint64_t bytes, std::uint64_t most, std::uint64_t later) {
  Folder folder;
  const auto disk = std::make_shared<Left>(bytes);
  const auto env = rocksdb::NewCompositeEnv(disk);
  RedisMachineOptions options;
  options.dir = folder.path("data");
  options.env = env.get();
  options.unwritten_bytes = most;
  auto machine = RedisMachine::open(options, three_nodes());
  if (!machine) {
    ADD_FAILURE() << to_string(machine.error());
    return 0;
  }
  const std::string value(64u << 10, 'x');
  for (std::uint64_t i = 1; i <= 1'000; ++i) {
    if (i == kShrinksAfter)
      disk->bytes = later;
    Entry entry;
    entry.id = {Term(1), Index(i)};
    entry.kind = EntryKind::command;
    entry.payload = encode_request({command_of({"SET", "key" + std::to_string(i), value})});
    EXPECT_TRUE((*machine)->apply({std::move(entry)}).has_value());
    if (auto work = (*machine)->work_aside())
      work();
    if ((*machine)->written() > Index(0))
      return i;
  }
  return 0;
}

TEST(WriteBack, LessGathersWhereTheDiskHasLittleLeft) {
  const auto gathered = [](std::uint64_t room) {
    return static_cast<double>(gathered_with_room_for(room, 16u << 20, room));
  };
  EXPECT_NEAR(gathered(1u << 30), 16 * 16, 2);
  EXPECT_NEAR(gathered(64u << 20), 4 * 16, 2);
  EXPECT_NEAR(gathered(0), 1 * 16, 2);
}

TEST(WriteBack, ADiskThatFillsUpMeanwhileIsSeen) {
  EXPECT_NEAR(static_cast<double>(gathered_with_room_for(2u << 30, 48u << 20, 64u << 20)), 16 * 16, 2)
      << "it is looked at every 16 MiB";
}

}  // namespace
}  // namespace kiwi::test
