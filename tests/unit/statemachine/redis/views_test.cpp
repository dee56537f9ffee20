// Deferred queries: the test is their reader, so it decides what passes them before they run.

#include <gmock/gmock.h>

#include <atomic>
#include <fstream>
#include <future>
#include <thread>

#include "statemachine/engine/overlay.hpp"
#include "statemachine/state_view.hpp"
#include "tests/unit/statemachine/machine_fixture.hpp"
#include "tests/unit/statemachine/random_history.hpp"

namespace kiwi::test {
namespace {

namespace fs = std::filesystem;
using Deferred = std::shared_ptr<DeferredQuery>;

StateQuery deferrable(const std::string& line, std::uint64_t now_ms = 0, Caller caller = {}) {
  return {7, now_ms, encode_request({command_of(words_of(line)), 0, {}, caller}), true};
}

std::vector<StateAnswer> ask_all(RedisMachine& machine, const std::vector<StateQuery>& queries) {
  std::vector<StateAnswer> answers;
  EXPECT_TRUE(machine.query_each(queries, [&](StateAnswer answer) {
    answers.push_back(std::move(answer));
    return true;
  }));
  return answers;
}

/// "(closed)": the view gives no answer. "(long)": it gives the query up.
std::string read_on_view(const Deferred& deferred, bool is_long = true) {
  if (!deferred)
    return "(not deferred)";
  std::string shown = "(closed)";
  const auto done = deferred->view->query_each({deferred->query}, is_long, [&](std::optional<StateAnswer> a) {
    shown = !a ? "(long)" : (a->needs_tick_ms != 0 ? "(tick) " : "") + show(a->reply);
    return true;
  });
  return done ? shown : std::string("(failed) ") + std::string(to_string(done.error().kind));
}

/// It defers whatever it may.
std::unique_ptr<RedisMachine> open_deferring(const std::string& dir, std::uint64_t unwritten_bytes) {
  RedisMachineOptions options;
  options.dir = dir;
  options.unwritten_bytes = unwritten_bytes;
  options.least_table_bytes = unwritten_bytes / 2;
  options.query_steps = 0;
  return RedisMachine::open(options, three_nodes()).value();
}

struct Views : ActivatedMachineTest {
  Deferred defer(const std::string& line, std::uint64_t now_ms = 0) {
    return ask_all(*machine, {deferrable(line, now_ms)}).at(0).deferred;
  }
  void push_many(const std::string& key, int count) {
    std::vector<std::string> words{"RPUSH", key};
    for (int i = 0; i < count; ++i) words.push_back(std::to_string(i));
    machine.write(words);
  }
  void write_back() { ASSERT_TRUE(machine->flush()); }
};

TEST_F(Views, OnlyWhatNeedsTheDiskOrMuchWorkIsDeferred) {
  write("SET cold 1");
  restart();
  machine.write({"SET", "hot", std::string(10'000, 'x')});
  push_many("short", 100);
  push_many("long", 50'000);
  for (const auto* line : {"GET hot", "LRANGE short 0 -1", "LINDEX long 7", "DBSIZE"})
    EXPECT_FALSE(defer(line)) << line;
  EXPECT_TRUE(defer("LRANGE long 0 -1")->is_long);
  EXPECT_TRUE(defer("KEYS *")->is_long);
  EXPECT_EQ(read("KEYS c*"), "[\"cold\"]") << "for an asker without readers";
}

struct ColdViews : Views {
  /// So many that opening the database does not bring their blocks into its cache.
  ColdViews() {
    for (int i = 0; i < 200; ++i)
      machine.write({"SET", "filler" + std::to_string(i), std::string(3000, 'f')});
    write("SET a old");
    write("SET b old");
    machine.write({"SET", "soon", "old", "PX", "100"});
    restart();
  }
};

TEST_F(ColdViews, WritesPassAReadThatWaitsForTheDisk) {
  const auto get = defer("MGET a b c");
  ASSERT_TRUE(get);
  EXPECT_FALSE(get->is_long);
  write("SET a new");
  write("DEL b");
  write("SET c new");
  EXPECT_EQ(read_on_view(get, false), "[\"old\", \"old\", (nil)]");
  write_back();
  EXPECT_EQ(read_on_view(get, false), "[\"old\", \"old\", (nil)]");
  EXPECT_EQ(read("MGET a b c"), "[\"new\", (nil), \"new\"]");
}

TEST_F(ColdViews, TheInlinePathDefersAMissAndAnswersTheRest) {
  write("SET hot 1");
  const auto done = machine->query_at_once({deferrable("GET a"), deferrable("GET hot"), deferrable("GET b")});
  ASSERT_TRUE(done);
  EXPECT_EQ(read_on_view(done->answers[0].deferred), "\"old\"");
  EXPECT_EQ(show(done->answers[1].reply), "\"1\"");
  EXPECT_EQ(done->answers[2].deferred->view, done->answers[0].deferred->view);
}

TEST_F(ColdViews, WhatAReaderFetchedIsCachedAndCounted) {
  EXPECT_EQ(read_on_view(defer("MGET a nothing")), "[\"old\", (nil)]");
  const auto stats = machine->stats();
  EXPECT_EQ(std::tuple(stats.queries, stats.keyspace_hits, stats.keyspace_misses), std::tuple(1u, 1u, 1u));
  // After a miss only the record cache and the write buffers are tried.
  const auto answers = ask_all(*machine, {deferrable("KEYS *"), deferrable("GET a")});
  EXPECT_EQ(show(answers.at(1).reply), "\"old\"");
}

TEST_F(ColdViews, WhatChangedMeanwhileIsNotCached) {
  for (const int write_backs_before : {0, 2}) {
    const std::string key = write_backs_before == 0 ? "a" : "b";
    restart();
    auto get = defer("GET " + key);
    write("SET " + key + " new");
    for (int i = 0; i < 3; ++i) {
      if (i == write_backs_before) {
        EXPECT_EQ(read_on_view(std::exchange(get, nullptr)), "\"old\"");
        defer("DBSIZE");
      }
      machine.tick();
      write_back();
    }
    EXPECT_EQ(read("GET " + key), "\"new\"");
  }
}

TEST_F(ColdViews, AReadThatFindsAnExpiredKeyStillNeedsATick) {
  const auto early = defer("GET soon", machine.now_ms + 50);
  const auto late = defer("GET soon", machine.now_ms + 150);
  machine.now_ms += 200;
  machine.tick();
  EXPECT_EQ(read_on_view(early), "\"old\"");
  EXPECT_EQ(read_on_view(late), "(tick) (nil)");
}

TEST_F(ColdViews, ACorruptFileFailsTheReadAndThenTheMachine) {
  const auto keys = defer("KEYS *");
  for (const auto& file : fs::directory_iterator(folder.path("data")))
    if (file.path().extension() == ".sst" && file.file_size() > 4000)
      std::fstream(file.path(), std::ios::in | std::ios::out).seekp(1000) << std::string(64, '\xAA');
  EXPECT_EQ(read_on_view(keys), "(failed) corruption");
  EXPECT_EQ(machine->flush().error().kind, StorageKind::corruption);
  EXPECT_TRUE(fs::exists(folder.path("data") + "/" + kDamagedFile));
}

TEST_F(Views, WritesPassALongReadOfACollection) {
  push_many("list", 50'000);
  const auto expected = read("LRANGE list 0 -1");
  const auto range = defer("LRANGE list 0 -1");
  write("LSET list 25000 changed");
  write("LPOP list 1000");
  EXPECT_EQ(read_on_view(range, false), "(long)");
  EXPECT_EQ(read_on_view(range), expected);
  write("FLUSHALL");
  write_back();
  push_many("list", 50'000);
  write_back();
  EXPECT_EQ(read_on_view(range), expected);
}

TEST_F(Views, PermissionsAreThoseOfTheReadsOwnPlace) {
  write("SET a 1");
  const auto keys = [&] {
    return ask_all(*machine, {deferrable("KEYS *", 0, {Caller::kDefaultUser})}).at(0);
  };
  const auto before = keys().deferred;
  ASSERT_EQ(write("ACL SETUSER default -keys"), "OK");
  EXPECT_EQ(read_on_view(before), "[\"a\"]");
  EXPECT_THAT(show(keys().reply), testing::HasSubstr("NOPERM"));
}

TEST_F(Views, AtTheLimitOfViewsTheMachineAnswersItself) {
  write("SET a 1");
  std::vector<Deferred> held;
  for (std::size_t i = 0; i < Overlay::kMostViews; ++i) {
    machine.tick();
    ASSERT_TRUE(held.emplace_back(defer("KEYS *")));
  }
  EXPECT_TRUE(defer("KEYS *")) << "it shares the newest view";
  machine.tick();
  EXPECT_EQ(show(ask_all(*machine, {deferrable("KEYS *")}).at(0).reply), "[\"a\"]");
  held.pop_back();
  EXPECT_TRUE(defer("KEYS *"));
}

TEST_F(Views, NoViewIsOpenedWhileOneKeepsAnOldWriteBuffer) {
  write("SET a 1");
  auto held = defer("KEYS *");
  write_back();
  EXPECT_TRUE(defer("KEYS *")) << "the machine still has that buffer itself";
  write("SET b 1");
  write_back();
  EXPECT_FALSE(defer("KEYS *"));
  EXPECT_EQ(read_on_view(held), "[\"a\"]");
  held.reset();
  EXPECT_TRUE(defer("KEYS *"));
}

TEST(ViewedGeneration, IsDestroyedInStepsOnceItsViewsHaveEnded) {
  const auto folder = Folder::in_memory();
  DatabaseOptions options;
  options.dir = folder.path("data");
  options.write_buffer_bytes = options.block_cache_bytes = 1u << 20;
  const auto database = Database::open(options).value();
  RecordCache cache(0);
  data_format::SystemState state;
  Overlay overlay(*database, cache, state, 0, [] {});
  for (int i = 0; i < 1000; ++i) overlay.put(0, "key" + std::to_string(i), {});
  auto view = overlay.open_view(true);
  const std::weak_ptr<const Generation> viewed = overlay.end_generation(nullptr, 1u << 30);
  overlay.end_generation(nullptr, 1u << 30);
  overlay.destroy_some_old(1000, false);
  EXPECT_EQ(viewed.lock()->size(), 1000u);
  view.reset();
  ASSERT_FALSE(viewed.expired());
  EXPECT_TRUE(overlay.open_view(true));
  overlay.destroy_some_old(1000, false);
  EXPECT_TRUE(viewed.expired());
}

TEST_F(Views, ValuesThatAViewKeepsCountAsWriteBuffer) {
  machine.write({"SET", "a", std::string(100'000, 'x')});
  auto held = defer("KEYS *");
  write("SET a short");
  const auto with_view = machine->stats().memory_bytes;
  held.reset();
  EXPECT_GE(with_view, machine->stats().memory_bytes + 100'000);
}

TEST_F(Views, AViewOutlivesItsMachineAndAnswersNothing) {
  write("SET a 1");
  const auto keys = defer("KEYS *");
  restart();
  EXPECT_EQ(read_on_view(keys), "(closed)");
}

TEST_F(Views, ClosingWaitsForAReaderAtWork) {
  write("SET a 1");
  const auto keys = defer("KEYS *");
  std::future<void> closed;
  std::size_t answers = 0;
  ASSERT_TRUE(
      keys->view->query_each({keys->query, keys->query}, true, [&](const std::optional<StateAnswer>&) {
        ++answers;
        closed = std::async(std::launch::async, [&] { machine.crash(); });
        const auto has_begun = [&] { return std::async(read_on_view, keys, true).get() == "(closed)"; };
        while (!has_begun()) std::this_thread::yield();
        EXPECT_EQ(closed.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
        return true;
      }));
  closed.get();
  EXPECT_EQ(answers, 1u);
}

TEST_F(Views, AnInstallClosesTheViewsOfTheOldState) {
  fs::create_directories(folder.path("other"));
  Machine other(folder.path("other/data"));
  for (int i = 0; i < 5; ++i) other.write("SET new 1");
  const auto manifest = other->get_snapshot_builder().value()->build_snapshot(folder.path("built")).value();
  const auto incoming = machine->begin_receiving_snapshot(manifest.meta).value();
  for (const auto& file : manifest.files)
    fs::copy_file(folder.path("built/") + manifest.meta.snapshot_id + "/" + file.file,
                  incoming + "/" + file.file);
  write("SET old 1");
  const auto keys = defer("KEYS *");
  ASSERT_TRUE(machine->install_snapshot(manifest.meta, incoming));
  EXPECT_EQ(read_on_view(keys), "(closed)");
  EXPECT_EQ(read_on_view(defer("KEYS *")), "[\"new\"]");
}

/// Readers on two threads check each view again and again, until it is replaced, while a random history is
/// applied and written back.
TEST(ViewsBesideWrites, AViewAlwaysAnswersAsTheMachineDidWhenItWasTaken) {
  std::string mget = "MGET";
  for (int key = 0; key < 60; ++key) mget += " key" + std::to_string(key);
  const std::vector<std::string> lines{mget, "KEYS *", "SCAN 0 COUNT 20", "RANDOMKEY", "PTTL key7", "DBSIZE"};
  for (const std::uint64_t unwritten_bytes : {4u << 10, 64u << 10}) {
    const auto folder = Folder::in_memory();
    const auto machine = open_deferring(folder.path("data"), unwritten_bytes);
    const auto history = random_history(unwritten_bytes, 3000);
    std::mt19937_64 random(unwritten_bytes);
    std::array<std::jthread, 2> readers;
    std::size_t views = 0;
    for (auto next = history.begin(); next != history.end();) {
      const auto end = next + std::min(static_cast<std::ptrdiff_t>(1 + random() % 20), history.end() - next);
      ASSERT_TRUE(machine->apply({std::exchange(next, end), end}));
      if (const auto work = machine->work_aside(); work && random() % 2 == 0)
        work();
      auto& reader = readers[random() % readers.size()];
      reader = {};
      const auto query = deferrable(lines[random() % lines.size()]);
      const auto deferred = ask_all(*machine, {query}).at(0).deferred;
      if (!deferred)
        continue;
      ++views;
      reader = std::jthread(
          [deferred, expected = show(machine->query(query)->reply)](const std::stop_token& stop) {
            for (bool last = false; !last; std::this_thread::yield()) {
              last = stop.stop_requested();
              ASSERT_EQ(read_on_view(deferred), expected);
            }
          });
    }
    EXPECT_GT(views, 100u);
  }
}

/// A batch is prefetched for, and a single entry is not.
TEST(Prefetch, ABatchOnColdDataGivesTheRepliesAndTheStateOfSingleEntries) {
  const auto folder = Folder::in_memory();
  const auto open = [&](const std::string& name) {
    RedisMachineOptions options;
    options.dir = folder.path(name);
    options.unwritten_bytes = 2u << 10;
    options.record_cache_bytes = options.key_memory_bytes = 0;
    options.least_table_bytes = ~std::uint64_t{0};
    return RedisMachine::open(options, three_nodes()).value();
  };
  const auto together = open("together");
  const auto singly = open("singly");
  const auto history = random_history(5, 3000);
  std::vector<Reply> expected;
  expected.reserve(history.size());
  for (const auto& entry : history) expected.push_back(singly->apply({entry}).value().replies.at(0));
  EXPECT_TRUE(together->apply(history).value().replies == expected);
  EXPECT_EQ(together->digest_now().value()->hex, singly->digest_now().value()->hex);
}

}  // namespace
}  // namespace kiwi::test
