#include "kiwi/serialization.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cereal/types/array.hpp>
#include <cereal/types/map.hpp>
#include <cereal/types/optional.hpp>
#include <cereal/types/string.hpp>
#include <cereal/types/variant.hpp>
#include <cereal/types/vector.hpp>
#include <random>

#include "storage/fs/little_endian.hpp"

namespace kiwi {
namespace {

enum class Colour : std::uint8_t { red, green };

struct Tree {
  std::vector<Tree> children;
  void serialize(auto& archive) { archive(children); }
  friend bool operator==(const Tree&, const Tree&) = default;
};

struct Everything {
  std::map<std::string, std::vector<std::uint32_t>> lists;
  std::variant<double, std::string> either;
  std::optional<Colour> colour;
  std::array<bool, 2> flags = {};
  Tree tree;
  void serialize(auto& archive, std::uint32_t /*version*/) {
    archive(CEREAL_NVP(lists), either, colour, flags, tree);
  }
  friend bool operator==(const Everything&, const Everything&) = default;
};

Everything everything() {
  return {{{"a", {1, 2, 3}}, {std::string("\0b", 2), {}}},
          "text",
          Colour::green,
          {true, false},
          {{Tree{}, Tree{}}}};
}

std::string lengths(const std::vector<std::uint64_t>& numbers) {
  std::string bytes = "\1";
  for (const auto number : numbers) storage::put_little(bytes, number);
  return bytes;
}

TEST(Serialization, ReadsWhatCerealWrites) {
  EXPECT_EQ(deserialize<Everything>(serialize_to_string(everything())), everything());
  EXPECT_EQ(deserialize<std::string>(serialize_to_string(std::string("text"))).value(), "text");
}

TEST(Serialization, TakesExactlyOneValue) {
  const auto bytes = serialize_to_string(everything());
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(deserialize<Everything>(bytes.substr(0, size))) << size;
  EXPECT_EQ(deserialize<Everything>(bytes + "x").error(), "bytes left over");
  EXPECT_EQ(deserialize<bool>("\1\2").error(), "not a boolean");
  EXPECT_EQ((deserialize<std::array<bool, 2>>("\1\1\2").error()), "not a boolean");
}

TEST(Serialization, BelievesNoLength) {
  EXPECT_EQ(deserialize<std::string>(lengths({200U << 20})).error(), "impossible length");
  // Each of these lengths fits into what follows it, but not all together.
  std::vector<std::uint64_t> claims(100, 500);
  EXPECT_EQ(deserialize<Tree>(lengths(claims)).error(), "impossible length");
}

TEST(Serialization, LimitsNesting) {
  EXPECT_EQ(deserialize<Tree>(lengths(std::vector<std::uint64_t>(100'000, 1))).error(), "nested too deeply");
}

TEST(Serialization, ChangedBytesGiveAnErrorOrAValueNoLargerThanThey) {
  const auto intact = serialize_to_string(everything());
  std::mt19937_64 random(1);
  int refused = 0;
  for (int round = 0; round < 3000; ++round) {
    auto bytes = intact;
    for (auto changes = 1 + random() % 3; changes > 0; --changes)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    if (const auto value = deserialize<Everything>(bytes))
      ASSERT_LE(serialize_to_string(*value).size(), bytes.size()) << round;
    else
      ++refused;
  }
  EXPECT_GT(refused, 1000);
  EXPECT_LT(refused, 3000);
}

}  // namespace
}  // namespace kiwi
