// Every open and read of a healthy database fails in turn, and nobody calls it corrupt. And the other way
// round: what the cache holds of a table is covered by a check.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "rocksdb/cache.h"
#include "statemachine/backup/verify_data.hpp"
#include "statemachine/engine/database.hpp"
#include "statemachine/engine/storage_failure.hpp"
#include "storage/testing/fault_fs.hpp"
#include "tests/unit/statemachine/machine_fixture.hpp"

namespace kiwi::test {
namespace {

namespace fs = std::filesystem;

class IoErrors : public ::testing::TestWithParam<sim::DiskOp> {
 protected:
  void SetUp() override {
    Machine machine(healthy_);
    for (int table = 0; table < 3; ++table) {
      machine.write("SET key" + std::to_string(table) + " value");
      ASSERT_TRUE(machine->flush());
    }
  }

  /// As a power failure leaves it: a record with its length, but not its bytes.
  void tear_manifest() const {
    for (const auto& file : fs::directory_iterator(healthy_))
      if (file.path().filename().string().starts_with("MANIFEST-"))
        std::ofstream(file.path(), std::ios::app) << std::string("crc!\x08\0\x01torntorn", 15);
  }

  /// Calls `work` on a new copy with the first call failing, then the second, until none is left.
  void with_each_call_failing(const std::function<void(rocksdb::Env&, const std::string&)>& work) const {
    const auto dir = folder_.path("data");
    for (std::uint64_t nth = 1;; ++nth) {
      SCOPED_TRACE(nth);
      fs::remove_all(dir);
      fs::copy(healthy_, dir);
      const auto files = std::make_shared<sim::FaultFileSystem>(rocksdb::FileSystem::Default(),
                                                                sim::FaultFileSystemOptions{false, {}});
      files->arm({.name = "once", .op = GetParam(), .nth = nth});
      work(*rocksdb::NewCompositeEnv(files), dir);
      if (files->fired("once") == 0) {
        EXPECT_GT(nth, 5U);
        return;
      }
    }
  }

 private:
  Folder folder_;
  std::string healthy_ = folder_.path("healthy");
};

void expect_opens_in_the_end(rocksdb::Env& env, const std::string& dir) {
  RedisMachineOptions options;
  options.dir = dir;
  options.env = &env;
  if (const auto first = RedisMachine::open(options, three_nodes()); !first) {
    EXPECT_EQ(first.error().kind, StorageKind::io) << first.error().cause;
  }
  EXPECT_EQ(Machine(dir).read("GET key2"), "\"value\"");
}

void expect_no_damage(rocksdb::Env& env, const std::string& dir) {
  const auto report = verify_data(&env, dir, {});
  for (const auto& finding : report.findings)
    EXPECT_NE(finding.kind, storage::FindingKind::damage) << finding.why;
  EXPECT_TRUE(storage::first_unreadable(report.findings) != nullptr || report.keys == 3);
}

TEST_P(IoErrors, FailAnOpeningOnly) { with_each_call_failing(expect_opens_in_the_end); }

TEST_P(IoErrors, FailAnOpeningOnlyWhileATornManifestIsCut) {
  tear_manifest();
  with_each_call_failing(expect_opens_in_the_end);
}

TEST_P(IoErrors, AreNoDamageToWhoVerifies) {
  with_each_call_failing(expect_no_damage);
  tear_manifest();
  with_each_call_failing(expect_no_damage);
}

INSTANTIATE_TEST_SUITE_P(Calls, IoErrors, ::testing::Values(sim::DiskOp::open, sim::DiskOp::read));

TEST(IoErrorKinds, ATableThatCannotBeLookedAtIsNotAMissingOne) {
  const auto kind_when = [](const rocksdb::Status& stat) {
    const auto status = rocksdb::Status::Corruption("Can't access /000009.sst: " + stat.ToString());
    return state_machine_error(StorageVerb::open, status, "data").kind;
  };
  EXPECT_EQ(kind_when(rocksdb::Status::IOError("while stat", "Input/output error")), StorageKind::io);
  EXPECT_EQ(kind_when(rocksdb::Status::PathNotFound("while stat", "No such file or directory")),
            StorageKind::corruption);
}

TEST(IndexesAndFilters, CountInTheCacheAndAreVerified) {
  const Folder folder;
  const auto cache = rocksdb::NewLRUCache(8U << 20, 0);
  DatabaseOptions options;
  options.write_buffer_bytes = 64U << 20;
  rocksdb::DB* raw = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(rocksdb_options(options, cache), folder.path("data"), &raw).ok());
  const std::unique_ptr<rocksdb::DB> db(raw);
  for (int i = 0; i < 100'000; ++i) ASSERT_TRUE(db->Put({}, "key" + std::to_string(i), "value").ok());
  ASSERT_TRUE(db->Flush({}).ok());
  rocksdb::TablePropertiesCollection tables;
  ASSERT_TRUE(db->GetPropertiesOfAllTables(&tables).ok());
  const auto& [path, table] = *tables.begin();
  std::uint64_t outside = 0;
  ASSERT_TRUE(db->GetIntProperty(rocksdb::DB::Properties::kEstimateTableReadersMem, &outside));
  EXPECT_LT(outside, table->filter_size / 10);
  EXPECT_GT(cache->GetUsage(), table->filter_size);

  EXPECT_FALSE(storage::verify_table(nullptr, path, "table"));
  const auto behind_data = table->filter_size + table->index_size;
  for (auto at = table->data_size; at < table->data_size + behind_data; at += behind_data / 40) {
    const auto copy = folder.path("copy.sst");
    fs::copy_file(path, copy, fs::copy_options::overwrite_existing);
    std::fstream(copy, std::ios::binary | std::ios::in | std::ios::out).seekp(static_cast<std::streamoff>(at))
        << "spoilt";
    const auto found = storage::verify_table(nullptr, copy, "table");
    EXPECT_TRUE(found && found->kind == storage::FindingKind::damage) << at;
  }
}

}  // namespace
}  // namespace kiwi::test
