#include "storage/db/crc32c.hpp"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace kiwi::storage
