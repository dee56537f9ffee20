// Kiwi's counted B+tree against the layout of other Redis stores on RocksDB, a row for each element: the same
// operations in one thread, without Raft, on RocksDB with the same options and 64 MiB of caches in all. The
// tree also pays for decoding commands and building replies.
//
//   collection_layout FOLDER ELEMENTS

#include <cstdio>
#include <ctime>
#include <filesystem>
#include <random>
#include <string>

#include "messages/assert.hpp"
#include "messages/codec.hpp"
#include "rocksdb/cache.h"
#include "statemachine/engine/database.hpp"
#include "statemachine/redis/redis_machine.hpp"
#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kCacheBytes = 64u << 20;
const std::string kValue(32, 'v');

class Pages {
 public:
  explicit Pages(const std::string& folder) {
    RedisMachineOptions options;
    options.dir = folder;
    options.block_cache_bytes = options.record_cache_bytes = kCacheBytes / 2;
    auto membership = membership_of({{NodeId(1), {"host", 1, 2}}});
    membership.feature_level = kNewestFeatureLevel;
    machine_ = RedisMachine::open(options, membership).value();
  }
  void set_field(std::uint64_t field) { apply({"HSET", "hash", big_endian(field), kValue}); }
  void get_field(std::uint64_t field) { ask({"HGET", "hash", big_endian(field)}); }
  void push(std::uint64_t score) { apply({"ZADD", "zset", std::to_string(score), big_endian(score)}); }
  void pop() { apply({"ZPOPMIN", "zset"}); }
  void rank(std::uint64_t score) { ask({"ZRANK", "zset", big_endian(score)}); }

 private:
  static Bytes request(std::initializer_list<std::string_view> words) {
    ClientRequest made;
    for (const auto word : words) made.command.args.emplace_back(nullptr, word);
    return encode_request(made);
  }
  void apply(std::initializer_list<std::string_view> words) {
    Entry entry;
    entry.id = {Term(1), Index(++index_)};
    entry.kind = EntryKind::command;
    entry.payload = request(words);
    KIWI_ASSERT(!machine_->apply({entry}).value().replies[0].is_error(), "the command works");
  }
  void ask(std::initializer_list<std::string_view> words) {
    KIWI_ASSERT(!machine_->query({0, 0, request(words)}).value().reply.is_error(), "the command works");
  }

  std::unique_ptr<RedisMachine> machine_;
  std::uint64_t index_ = 0;
};

/// The size of a collection is kept in memory, and written with each change.
class Rows {
 public:
  explicit Rows(const std::string& folder) {
    DatabaseOptions options;
    options.write_buffer_bytes = 32u << 20;
    rocksdb::DB* db = nullptr;
    KIWI_ASSERT(
        rocksdb::DB::Open(rocksdb_options(options, rocksdb::NewLRUCache(kCacheBytes)), folder, &db).ok(),
        "the database opens");
    db_.reset(db);
    write_.disableWAL = true;
  }
  void set_field(std::uint64_t field) {
    rocksdb::WriteBatch batch;
    size_ += has("h" + big_endian(field)) ? 0 : 1;
    batch.Put("h" + big_endian(field), kValue);
    write(batch);
  }
  void get_field(std::uint64_t field) { has("h" + big_endian(field)); }
  void push(std::uint64_t score) {
    rocksdb::WriteBatch batch;
    size_ += has("m" + big_endian(score)) ? 0 : 1;
    batch.Put("m" + big_endian(score), big_endian(score));
    batch.Put("s" + big_endian(score) + big_endian(score), {});
    write(batch);
  }
  void pop() {
    const auto first = scores();
    rocksdb::WriteBatch batch;
    batch.Delete(first->key());
    batch.Delete("m" + first->key().ToString().substr(1 + sizeof size_));
    --size_;
    write(batch);
  }
  void rank(std::uint64_t score) {
    const auto wanted = "s" + big_endian(score);
    for (const auto at = scores(); at->Valid() && at->key().compare(wanted) < 0;) at->Next();
  }

 private:
  bool has(const std::string& row) { return db_->Get({}, row, &value_).ok(); }
  std::unique_ptr<rocksdb::Iterator> scores() {
    std::unique_ptr<rocksdb::Iterator> rows(db_->NewIterator({}));
    rows->Seek("s");
    return rows;
  }
  void write(rocksdb::WriteBatch& batch) {
    batch.Put("k", big_endian(size_));
    KIWI_ASSERT(db_->Write(write_, &batch).ok(), "the write works");
  }

  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::WriteOptions write_;
  std::string value_;
  std::uint64_t size_ = 0;
};

/// CPU time of all threads, so that compactions count.
template <class Operation>
void measure(const char* what, std::uint64_t times, Operation operation) {
  const auto begin = std::clock();
  for (std::uint64_t i = 0; i < times; ++i) operation(i);
  const auto seconds = static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
  std::printf("  %-32s %10.1f us of CPU each\n", what, seconds * 1e6 / static_cast<double>(times));
}

template <class Layout>
void run(const std::string& folder, std::uint64_t elements) {
  constexpr std::uint64_t kBacklog = 100'000;
  KIWI_ASSERT(!std::filesystem::exists(folder), "the folder is new");
  std::printf("%s\n", folder.c_str());
  std::mt19937_64 random(1);
  Layout layout(folder);
  measure("HSET, random order", elements, [&](std::uint64_t) { layout.set_field(random() % elements); });
  measure("HGET, random", 100'000, [&](std::uint64_t) { layout.get_field(random() % elements); });
  measure("ZADD, ascending", kBacklog, [&](std::uint64_t i) { layout.push(i); });
  measure("ZRANK, random", 100, [&](std::uint64_t) { layout.rank(random() % kBacklog); });
  measure("ZADD and ZPOPMIN", 10'000, [&](std::uint64_t i) {
    layout.push(kBacklog + i);
    layout.pop();
  });
}

}  // namespace
}  // namespace kiwi

int main(int argc, char** argv) {
  if (argc != 3) {
    std::puts("usage: collection_layout FOLDER ELEMENTS");
    return 2;
  }
  const std::string folder = argv[1];
  kiwi::run<kiwi::Pages>(folder + "/pages", std::stoull(argv[2]));
  kiwi::run<kiwi::Rows>(folder + "/rows", std::stoull(argv[2]));
}
