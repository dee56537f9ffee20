#include "storage/db/crc32c.hpp"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>

#include <string>

namespace kiwi::storage {
namespace {

TEST(Crc32c, IsTheOneOfTheStandard) {
  EXPECT_EQ(crc32c(0, ""), 0u);
  EXPECT_EQ(crc32c(0, "123456789"), 0xe3069283u);            // the check value of CRC-32/ISCSI
  EXPECT_EQ(crc32c(0, std::string(32, '\0')), 0x8a9136aau);  // RFC 3720, B.4
  EXPECT_EQ(crc32c(0, std::string(32, '\xff')), 0x62a8ab43u);
}

TEST(Crc32c, GoesOnWhereItStopped) {
  const std::string text(10'000, 'k');
  for (std::size_t cut : {0, 1, 7, 64, 9'999}) {
    const auto begin = crc32c(0, std::string_view(text).substr(0, cut));
    EXPECT_EQ(crc32c(begin, std::string_view(text).substr(cut)), crc32c(0, text)) << cut;
  }
}

TEST(Crc32c, TwoPartsAreJoinedByTheirChecksums) {
  const std::string text(100'000, 'k');
  for (std::size_t cut : {0, 1, 99, 50'000, 99'999, 100'000}) {
    const auto first = crc32c(0, std::string_view(text).substr(0, cut));
    const auto second = crc32c(0, std::string_view(text).substr(cut));
    EXPECT_EQ(crc32c_joined(first, second, text.size() - cut), crc32c(0, text)) << cut;
  }
}

TEST(Crc32c, RocksDbUsesIt) {
  ASSERT_NE(rocksdb::Env::Default(), nullptr);  // the library is part of this program
  Dl_info own;
  ASSERT_NE(::dladdr(reinterpret_cast<void*>(&crc32c), &own), 0);
  for (const auto* name : {"_ZN7rocksdb6crc32c6ExtendEjPKcm", "_ZN7rocksdb6crc32c13Crc32cCombineEjjm"}) {
    const auto* called = ::dlsym(RTLD_DEFAULT, name);
    ASSERT_NE(called, nullptr) << name;
    Dl_info its;
    ASSERT_NE(::dladdr(called, &its), 0);
    EXPECT_STREQ(its.dli_fname, own.dli_fname) << name;
  }
}

}  // namespace
}  // namespace kiwi::storage
