// What the tables of the data look like: how large their blocks are, and which are compressed.

#include "statemachine/engine/new_table.hpp"

#include <random>

#include "statemachine/engine/block_size.hpp"
#include "statemachine/engine/database.hpp"
#include "tests/unit/statemachine/machine_fixture.hpp"

namespace kiwi::test {
namespace {

class NewTables : public ::testing::Test {
 protected:
  static constexpr std::size_t kRows = 320;

  void SetUp() override {
    auto options = rocksdb_options({}, nullptr);
    options.disable_auto_compactions = true;
    rocksdb::DB* db = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(options, dir_, &db).ok());
    db_.reset(db);
  }

  /// Of a new table with this value in each row, or with noise of its size. Every row is read back.
  rocksdb::TableProperties table_of(std::string value, bool noise = false) {
    rocksdb::TablePropertiesCollection before, after;
    EXPECT_TRUE(db_->GetPropertiesOfAllTables(&before).ok());
    std::map<std::string, std::string> rows;
    for (std::size_t i = 0; i < kRows; ++i) {
      if (noise)
        std::ranges::generate(value, [&] { return static_cast<char>(random_()); });
      rows["row" + std::to_string(i)] = value;
    }
    NewTable table(*db_, dir_, compression_);
    for (const auto& [row, bytes] : rows) table.put(row, bytes, {});
    EXPECT_TRUE(table.join().ok());
    for (const auto& [row, bytes] : rows)
      EXPECT_TRUE(db_->Get({}, row, &value).ok() && value == bytes) << row;
    EXPECT_TRUE(db_->GetPropertiesOfAllTables(&after).ok());
    std::erase_if(after, [&](const auto& file) { return before.contains(file.first); });
    return after.size() == 1 ? *after.begin()->second : rocksdb::TableProperties();
  }
  std::string compression_of_text() { return table_of(std::string(1000, 'x')).compression_name; }

 private:
  Folder folder_;
  const std::string dir_ = folder_.path("data");
  std::unique_ptr<rocksdb::DB> db_;
  CompressionChoice compression_;
  std::mt19937 random_{1};
};

TEST_F(NewTables, BlocksGrowWithTheirRowsUpToABound) {
  const auto blocks = [&](std::size_t bytes) { return table_of(std::string(bytes, 'x')).num_data_blocks; };
  EXPECT_EQ(blocks(100), 10u) << "35 rows are 4 KiB, with their keys and RocksDB's 8 bytes";
  EXPECT_EQ(blocks(1000), kRows / kLeastBlockRows);
  EXPECT_EQ(blocks(8000), kRows / 4);
  EXPECT_EQ(blocks(kMostBlockBytes), kRows);
}

TEST_F(NewTables, AreCompressedWhileThatPays) {
  for (unsigned i = 0; i < 3; ++i) EXPECT_EQ(compression_of_text(), "LZ4");
}

TEST_F(NewTables, AfterOneThatGainedNothingSomeAreNotCompressedThenItIsTriedAgain) {
  EXPECT_EQ(table_of(std::string(1000, ' '), true).compression_name, "LZ4");
  for (unsigned i = 0; i < CompressionChoice::kPlainTables; ++i)
    EXPECT_EQ(compression_of_text(), "NoCompression");
  EXPECT_EQ(compression_of_text(), "LZ4");
  EXPECT_EQ(compression_of_text(), "LZ4");
}

}  // namespace
}  // namespace kiwi::test
