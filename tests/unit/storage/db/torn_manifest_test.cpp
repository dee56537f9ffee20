#include "storage/db/torn_manifest.hpp"
#include "storage/db/crc32c.hpp"

#include <gtest/gtest.h>

#include <memory>

#include "storage/db/wal_file.hpp"
#include "storage/fs/little_endian.hpp"

namespace kiwi::storage {
namespace {

constexpr char kFull = 1, kFirst = 2;

/// As RocksDB writes it into a log: masked crc32c, length, type, content.
std::string fragment(std::size_t content_bytes, char type = kFull) {
  const std::string body = type + std::string(content_bytes, 'x');
  const auto sum = storage::crc32c(0, body);
  std::string bytes;
  put_little(bytes, static_cast<std::uint32_t>(((sum >> 15) | (sum << 17)) + 0xa282ead8u));
  put_little(bytes, static_cast<std::uint16_t>(content_bytes));
  return bytes + body;
}
std::string lost(const std::string& good) { return std::string(good.size(), '\0'); }

struct Manifest : testing::Test {
  /// The size of what is good, when the rest may be torn; 0: it may not.
  std::size_t good_of(const std::string& manifest) {
    EXPECT_TRUE(rocksdb::WriteStringToFile(env.get(), "MANIFEST-000005\n", "/db/CURRENT").ok());
    EXPECT_TRUE(rocksdb::WriteStringToFile(env.get(), manifest, "/db/MANIFEST-000005").ok());
    TornManifest torn;
    EXPECT_TRUE(find_torn_manifest(*env, "/db", torn).ok());
    return torn.found ? torn.good.size() : 0;
  }
  std::unique_ptr<rocksdb::Env> env{rocksdb::NewMemEnv(rocksdb::Env::Default())};
};

TEST_F(Manifest, TheLastRecordMayBeTornNoOther) {
  const auto first = fragment(100), second = fragment(50);
  EXPECT_EQ(good_of(first + lost(second)), first.size());
  EXPECT_EQ(good_of(first + second.substr(0, 9)), first.size());
  EXPECT_EQ(good_of(first + lost(second) + fragment(10)), 0u);
}

TEST_F(Manifest, OfALongRecordItsFirstBlockMayBeThere) {
  for (std::size_t left = 0; left < kWalHeaderBytes;
       ++left) {  // of the block before it: too little for a header
    const auto before = fragment(kWalBlockBytes - kWalHeaderBytes - left);
    const auto begun = fragment(kWalBlockBytes - kWalHeaderBytes, kFirst);
    EXPECT_EQ(good_of(before + std::string(left, '\0') + begun), before.size()) << left;
  }
}

}  // namespace
}  // namespace kiwi::storage
