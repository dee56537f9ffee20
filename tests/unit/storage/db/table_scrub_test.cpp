// The background scrub of tables (storage/db/table_scrub.hpp).

#include <filesystem>

#include "storage/db/table_checksums.hpp"
#include "storage/db/table_scrub.hpp"
#include "storage/db/verify_files.hpp"
#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

using testing::HasSubstr;

/// Rows in several tables.
struct Scrub : testing::Test {
  TempDir temp;
  std::unique_ptr<rocksdb::DB> db;

  void open() {
    db.reset();
    std::filesystem::remove_all(temp.path());
    rocksdb::Options options;
    options.create_if_missing = true;
    options.compression = rocksdb::kNoCompression;
    options.file_checksum_gen_factory = table_checksums();
    rocksdb::DB* opened = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(options, temp.path(), &opened).ok());
    db.reset(opened);
    for (int table = 0; table < 3; ++table) {
      for (int row = 0; row < 100; ++row) {
        ASSERT_TRUE(db->Put({}, std::to_string(table * 100 + row), std::string(100, 'x')).ok());
      }
      ASSERT_TRUE(db->Flush({}).ok());
    }
  }
  std::vector<std::string> tables() const {
    std::vector<std::string> all;
    for (const auto& name : live_tables(*db)) all.push_back(temp.path() + "/" + name);
    return all;
  }
  /// One round; its steps, or the error.
  static Result<int> round(TableScrub& scrub, std::uint64_t step_bytes = 4096) {
    for (int steps = 1; steps < 10'000; ++steps) {
      auto done = scrub.step(step_bytes);
      if (!done)
        return tl::unexpected(done.error());
      if (*done)
        return steps;
    }
    ADD_FAILURE() << "a round has no end";
    return 0;
  }
};

TEST_F(Scrub, ReadsEveryByteOfEveryTableInSmallSteps) {
  open();
  TableScrub scrub(*rocksdb::Env::Default(), *db, StorageSubject::state_machine);
  std::uint64_t bytes = 0;
  for (const auto& table : tables()) bytes += std::filesystem::file_size(table);
  ASSERT_GT(bytes, 0u);
  auto steps = round(scrub);
  ASSERT_TRUE(steps) << steps.error().cause;
  EXPECT_GE(*steps, static_cast<int>(bytes / 4096));
  const auto& figures = scrub.figures();
  EXPECT_EQ(figures.bytes, bytes);
  EXPECT_EQ(figures.tables, tables().size());
  EXPECT_EQ(figures.unverified, 0u);
  EXPECT_EQ(figures.rounds, 1u);
  EXPECT_TRUE(round(scrub)) << "and again";
  EXPECT_EQ(figures.rounds, 2u);
}

TEST_F(Scrub, FindsOneFlippedBitWhereverItIsAndNamesTheFile) {
  for (const double where : {0.0, 0.25, 0.5, 0.75, 0.999}) {
    SCOPED_TRACE(where);
    open();
    const auto table = tables().front();
    const auto size = std::filesystem::file_size(table);
    flip_bit(table, static_cast<std::uint64_t>(where * static_cast<double>(size - 1)));
    TableScrub scrub(*rocksdb::Env::Default(), *db, StorageSubject::state_machine);
    auto found = round(scrub);
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().kind, StorageKind::corruption);
    EXPECT_EQ(found.error().subject, StorageSubject::state_machine);
    EXPECT_THAT(found.error().cause, HasSubstr(std::filesystem::path(table).filename().string()));
    EXPECT_EQ(scrub.figures().errors, 1u);
  }
}

/// A merge removes tables at any time, and large ones get shorter then (stepwise_removal.hpp).
TEST(TableScrub, ATableThatIsRemovedWhileItIsReadIsLeftOut) {
  TempDir temp;
  rocksdb::Options options;
  options.create_if_missing = true;
  options.compression = rocksdb::kNoCompression;
  options.file_checksum_gen_factory = table_checksums();
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, temp.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  ASSERT_TRUE(db->Put({}, "key", std::string(5000, 'x')).ok());
  ASSERT_TRUE(db->Flush({}).ok());
  const auto table = temp.path() + "/" + live_tables(*db).at(0);
  TableScrub scrub(*rocksdb::Env::Default(), *db, StorageSubject::log);
  ASSERT_TRUE(scrub.step(1000));
  std::filesystem::resize_file(table, 2000);
  std::filesystem::remove(table);
  for (Result<bool> done = false; !*done;) {
    done = scrub.step(1000);
    ASSERT_TRUE(done) << done.error().cause;
  }
  EXPECT_EQ(scrub.figures().errors, 0u);
}

TEST(TableScrub, TablesOfVersionsBeforeWithCrc32cAreVerifiedToo) {
  TempDir temp;
  rocksdb::Options options;
  options.create_if_missing = true;
  options.file_checksum_gen_factory = rocksdb::GetFileChecksumGenCrc32cFactory();
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::Open(options, temp.path(), &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  ASSERT_TRUE(db->Put({}, "key", std::string(5000, 'x')).ok());
  ASSERT_TRUE(db->Flush({}).ok());
  TableScrub scrub(*rocksdb::Env::Default(), *db, StorageSubject::log);
  const auto done = scrub.step(1 << 20);
  ASSERT_TRUE(done) << done.error().cause;
  EXPECT_EQ(scrub.figures().tables, 1u);
  EXPECT_EQ(scrub.figures().unverified, 0u);
}

}  // namespace
}  // namespace kiwi::storage
