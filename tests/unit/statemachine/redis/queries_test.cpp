// Many queries in one call: each is answered as if it were alone.

#include "tests/unit/statemachine/machine_fixture.hpp"

namespace kiwi::test {
namespace {

struct QueriesTest : MachineTest {
  /// "0" to "39" hold their own names; "damaged" is no request at all.
  std::vector<StateQuery> queries_of(std::initializer_list<const char*> keys) {
    std::vector<StateQuery> queries;
    for (const std::string key : keys) {
      const auto payload =
          key == "damaged" ? Bytes::copy_of("?") : encode_request({command_of({"GET", key})});
      queries.push_back({queries.size(), machine.now_ms, payload});
    }
    return queries;
  }
};

TEST_F(QueriesTest, ManyAreAnsweredInTheirOrder) {
  for (int i = 0; i < 40; ++i) write("SET " + std::to_string(i) + " " + std::to_string(i));
  std::vector<StateQuery> queries;
  for (int round = 0; round < 3; ++round)
    for (auto& query : queries_of({"39", "1", "none", "damaged", "17", "17", "3", "4"}))
      queries.push_back(std::move(query));
  std::vector<std::string> shown;
  const auto done = machine->query_each(queries, [&](const StateAnswer& answer) {
    EXPECT_EQ(answer.token, shown.size() % 8);
    shown.push_back(show(answer.reply));
    return true;
  });
  ASSERT_TRUE(done.has_value());
  ASSERT_EQ(shown.size(), 24u);
  for (std::size_t i = 0; i < shown.size(); i += 8) {
    EXPECT_EQ(shown[i], "\"39\"");
    EXPECT_EQ(shown[i + 2], "(nil)");
    EXPECT_EQ(shown[i + 3].find("(error) ERR the query cannot be decoded"), 0u) << shown[i + 3];
    EXPECT_EQ(shown[i + 5], "\"17\"");
    EXPECT_EQ(shown[i + 7], "\"4\"");
  }
}

TEST_F(QueriesTest, TheRestIsNotAskedWhenNoMoreIsWanted) {
  const auto before = machine->stats().queries;
  int taken = 0;
  ASSERT_TRUE(
      machine->query_each(queries_of({"a", "b", "c", "d"}), [&](const StateAnswer&) { return ++taken < 2; })
          .has_value());
  EXPECT_EQ(taken, 2);
  EXPECT_EQ(machine->stats().queries, before + 2);
}

}  // namespace
}  // namespace kiwi::test
