#include <gtest/gtest.h>

#include <random>
#include <regex>
#include <string>
#include <vector>

#include "statemachine/commands/streams/id_text.hpp"
#include "statemachine/commands/streams/read_options.hpp"
#include "statemachine/transaction/command_error.hpp"

namespace kiwi {
namespace {

constexpr int kStreamParserRounds = 5000;

StreamId random_stream_id(std::mt19937_64& random) {
  const auto part = [&] {
    const std::uint64_t choices[] = {0, 1, StreamId::kMaxPart - 1, StreamId::kMaxPart, random()};
    return choices[random() % std::size(choices)];
  };
  return {part(), part()};
}

TEST(StreamIdText, TextAndBytesKeepTheIdAndItsOrder) {
  std::mt19937_64 random(1);
  for (int round = 0; round < kStreamParserRounds; ++round) {
    const auto id = random_stream_id(random);
    const auto other = random_stream_id(random);
    ASSERT_EQ(parse_stream_id(id.text()), id);
    ASSERT_EQ(parse_stream_id(std::to_string(id.ms), id.sequence), id);
    ASSERT_EQ(StreamId::from_bytes(id.bytes()), id);
    ASSERT_EQ(id.bytes() < other.bytes(), id < other);
  }
}

TEST(StreamIdText, AnExclusiveBoundLeavesOutOnlyItsId) {
  std::mt19937_64 random(2);
  for (int round = 0; round < kStreamParserRounds; ++round) {
    const auto id = random_stream_id(random);
    const auto other = random_stream_id(random);
    const auto bound = std::string("(").append(id.text());
    if (id == StreamId::max())
      ASSERT_THROW(to_stream_range_start(bound), CommandError);
    else
      ASSERT_EQ(other >= to_stream_range_start(bound), other > id);
    if (id == StreamId())
      ASSERT_THROW(to_stream_range_end(bound), CommandError);
    else
      ASSERT_EQ(other <= to_stream_range_end(bound), other < id);
  }
}

TEST(StreamIdText, TakesExactlyItsGrammar) {
  const std::regex grammar(R"( *\+?\d+(- *\+?\d+)?)");
  const std::string letters("0019--+ *(\0", 11);
  std::mt19937_64 random(3);
  for (int round = 0; round < kStreamParserRounds; ++round) {
    std::string text;
    for (auto left = random() % 7; left > 0; --left) text += letters[random() % letters.size()];
    ASSERT_EQ(parse_stream_id(text).has_value(), std::regex_match(text, grammar)) << text;
  }
}

TEST(StreamReadOptions, PositionsFollowTheirKeywordsOrTheCommandHasNoKeys) {
  const std::vector<std::vector<std::string>> pieces = {
      {"BLOCK", "7"}, {"COUNT", "3"}, {"GROUP", "STREAMS", "BLOCK"}, {"NOACK"}, {"STREAMS"},
      {"BLOCK"},      {"-1"}};
  std::mt19937_64 random(4);
  int accepted = 0;
  for (int round = 0; round < kStreamParserRounds; ++round) {
    const bool with_group = random() % 2 == 0;
    RedisCommand command;
    command.args.push_back(Bytes::copy_of(with_group ? "XREADGROUP" : "XREAD"));
    for (auto left = random() % 7; left > 0; --left)
      for (const auto& word : pieces[random() % pieces.size()]) command.args.push_back(Bytes::copy_of(word));
    const auto keys = stream_read_keys(command);
    if (keys.empty()) {
      ASSERT_THROW(parse_stream_read_options(command, 0), CommandError);
      continue;
    }
    ++accepted;
    const auto options = parse_stream_read_options(command, 0);
    const auto word_before = [&](std::size_t position) { return command.args.at(position - 1).view(); };
    ASSERT_EQ(word_before(keys.front()), "STREAMS");
    ASSERT_EQ(keys.back() + 1, options.ids_at());
    ASSERT_EQ(options.ids_at() + keys.size(), command.args.size());
    ASSERT_EQ(options.group_at != 0 && word_before(options.group_at) == "GROUP", with_group);
    ASSERT_EQ(options.timeout_ms, options.block_at == 0 ? 0u : 7u);
    ASSERT_TRUE(options.block_at == 0 || word_before(options.block_at) == "BLOCK");
  }
  EXPECT_GT(accepted, 100);
}

}  // namespace
}  // namespace kiwi
