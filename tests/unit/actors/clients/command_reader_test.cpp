#include "actors/clients/command_reader.hpp"

#include <gtest/gtest.h>

#include <random>

namespace kiwi::test {
namespace {

std::string random_input(std::mt19937_64& random) {
  std::string input;
  for (auto commands = random() % 400; commands > 0; --commands) {
    const std::string word(1 + random() % 30, static_cast<char>('a' + random() % 26));
    input += random() % 2 == 0 ? "GET " + word + "\r\n"
                               : "*1\r\n$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
    if (random() % 500 == 0)
      input += "*1\r\n$x\r\n";
  }
  return input;
}

TEST(CommandReader, ParsingAheadChangesNoCommandNoErrorAndNoCount) {
  int errors = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    const auto input = random_input(random);
    RespParser parser;
    CommandReader reader;
    const auto take_one = [&] {
      const auto command = parser.next();
      EXPECT_EQ(reader.next(), command);
      return command.has_value();
    };
    for (std::string_view rest = input; !rest.empty();) {
      const auto piece = rest.substr(0, 1 + random() % 6000);
      rest.remove_prefix(piece.size());
      parser.feed(piece);
      reader.feed(piece);
      if (random() % 4 != 0)
        reader.parse_ahead();
      for (auto most = random() % 200; most > 0 && take_one();) --most;
      if (input.find("$x") == std::string::npos) {
        ASSERT_EQ(reader.buffered_bytes(), parser.buffered_bytes());
      }
    }
    while (take_one()) {
    }
    EXPECT_EQ(reader.error() == nullptr ? "" : *reader.error(), parser.error().value_or(""));
    errors += parser.error() ? 1 : 0;
  }
  EXPECT_GT(errors, 30);
}

}  // namespace
}  // namespace kiwi::test
