// Rows that become an SST file of the database without passing through its memtable.

#include "statemachine/engine/new_table.hpp"

#include <random>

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
    NewTable table(*db_, dir_);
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
  std::mt19937 random_{1};
};

TEST_F(NewTables, HoldEveryRowAndAreCompressed) {
  EXPECT_EQ(table_of(std::string(1000, ' '), true).num_entries, kRows);
  EXPECT_EQ(compression_of_text(), "LZ4");
}

}  // namespace
}  // namespace kiwi::test
