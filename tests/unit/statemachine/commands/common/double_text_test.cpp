#include "statemachine/commands/common/double_text.hpp"

#include <gtest/gtest.h>

#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <limits>
#include <random>
#include <string>

namespace kiwi {
namespace {

TEST(DoubleText, PrintsAsPrintfAndReadsBackTheSameBits) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20000; ++i) {
    const auto bits = random();
    const double value = i % 2 == 0 ? std::bit_cast<double>(bits) : static_cast<double>(bits >> i % 64) / 8;
    if (std::isnan(value))
      continue;
    char expected[400];
    std::snprintf(expected, sizeof expected, "%.17g", value);
    ASSERT_EQ(format_double(value), expected);
    ASSERT_EQ(parse_double(expected), value);
    std::snprintf(expected, sizeof expected, "%.17f", value);
    ASSERT_EQ(format_fixed(value, 17), expected);
  }
}

TEST(DoubleText, NoTextGivesNanAndTheLenientParserTakesAllThatTheStrictOneDoes) {
  const std::string pieces[] = {"1",  "0", ".",   "e",   "-", "+",    "999",
                                "0x", "p", "inf", "nan", " ", {'\0'}, ","};
  std::mt19937_64 random(2);
  for (int i = 0; i < 50000; ++i) {
    std::string text;
    for (auto count = random() % 6; count > 0; --count) text += pieces[random() % std::size(pieces)];
    const auto lenient = parse_double_leniently(text);
    ASSERT_FALSE(std::isnan(lenient.value_or(0))) << text;
    if (const auto strict = parse_double(text)) {
      ASSERT_EQ(strict, lenient) << text;
    }
  }
}

TEST(DoubleText, OnlyTheLenientParserTakesTheseTexts) {
  const std::pair<std::string, double> cases[] = {{"", 0},
                                                  {" 2", 2},
                                                  {{'3', '\0', 'x'}, 3},
                                                  {"1e999", std::numeric_limits<double>::infinity()},
                                                  {"1e-999", 0}};
  for (const auto& [text, value] : cases) {
    EXPECT_EQ(parse_double(text), std::nullopt) << text;
    EXPECT_EQ(parse_double_leniently(text), value) << text;
  }
}

}  // namespace
}  // namespace kiwi
