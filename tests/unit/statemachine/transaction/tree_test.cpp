// The counted B+tree against a sorted vector, with seeded operations; and the shape that it keeps.

#include "statemachine/transaction/tree.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>

namespace kiwi {
namespace {

using Element = std::pair<std::string, std::string>;

class Trees : public ::testing::Test, private PageStore {
 protected:
  std::size_t pick(std::size_t n) { return random_() % n; }
  /// Mostly short; some are longer than a page.
  std::string text() { return std::string(pick(50) == 0 ? pick(5000) : pick(120), 'v'); }
  /// Some share a long prefix, so that no short separator parts them.
  std::string key() { return std::string(pick(20) == 0 ? 3000 : 0, 'k') + std::to_string(pick(6000)); }

  /// Checks the pages below `page`, and gives how many they are.
  std::size_t pages_below(const Page& page) {
    EXPECT_TRUE(Page::well_formed(page.bytes().view()));
    std::size_t found = 0;
    for (std::size_t i = 0; !page.is_leaf() && i < page.size(); ++i) {
      const auto& child = pages.at(page.child(i).page);
      EXPECT_EQ(child.height() + 1, page.height());
      EXPECT_EQ(child.count(), page.child(i).count);
      EXPECT_GT(child.size(), 0u);
      EXPECT_TRUE(child.bytes().size() <= kPageBytes || child.size() < (child.is_leaf() ? 2u : 4u));
      found += 1 + pages_below(child);
    }
    return found;
  }
  void expect_as_model() {
    EXPECT_EQ(pages_below(tree.root()), pages.size()) << "no page is lost";
    std::vector<Element> forward, backward;
    for (auto at = tree.at(0); at.valid(); at.next()) forward.emplace_back(at.key(), at.value());
    for (auto at = tree.at(tree.size() - 1); at.valid(); at.previous())
      backward.emplace_back(at.key(), at.value());
    std::ranges::reverse(backward);
    EXPECT_TRUE(forward == model);
    EXPECT_TRUE(backward == model);
  }
  auto place(std::size_t rank) {
    return model.begin() + static_cast<std::ptrdiff_t>(std::min(rank, model.size()));
  }
  void erase_some(std::size_t most) {
    const auto rank = pick(model.size() + 2), count = pick(most);
    tree.erase_range(rank, count);
    model.erase(place(rank), place(rank + count));
  }

  std::map<std::uint64_t, Page> pages;
  std::size_t reads = 0;
  Tree tree{*this, Page(), kPageBytes / 2};
  std::vector<Element> model;

 private:
  Page read_page(std::uint64_t number) override {
    ++reads;
    return pages.at(number);
  }
  void write_page(std::uint64_t number, const Page& page) override { pages.at(number) = page; }
  std::uint64_t add_page(const Page& page) override { return pages.emplace(++last_, page).first->first; }
  void free_page(std::uint64_t number) override { EXPECT_EQ(pages.erase(number), 1u); }
  void changed() override {}
  void work(std::uint64_t) override {}

  std::mt19937_64 random_{1};
  std::uint64_t last_ = 0;
};

TEST_F(Trees, ByKeyTheyAreASortedMap) {
  for (int step = 0; step < 60'000 && !HasFailure(); ++step) {
    const bool grows = step / 10'000 % 2 == 0;
    const auto wanted = key();
    const auto at = std::ranges::lower_bound(model, wanted, {}, &Element::first);
    const bool there = at != model.end() && at->first == wanted;
    ASSERT_EQ(tree.rank_of(wanted), static_cast<std::size_t>(at - model.begin()));
    ASSERT_EQ(tree.get(wanted).value_or(Bytes::copy_of("-")).view(), there ? at->second : "-");
    const auto cursor = tree.seek(wanted);
    ASSERT_EQ(cursor.valid() ? cursor.key() : "-", at != model.end() ? at->first : "-");
    if (pick(10) < (grows ? 8u : 1u)) {
      const auto value = text();
      ASSERT_EQ(tree.put(wanted, value), !there);
      (there ? at : model.emplace(at, wanted, ""))->second = value;
    } else if (pick(100) == 0) {
      erase_some(grows ? 20 : 400);
    } else {
      ASSERT_EQ(tree.erase(wanted), there);
      model.erase(at, at + (there ? 1 : 0));
    }
    if (step % 1000 == 0)
      expect_as_model();
  }
  tree.erase_range(0, ~std::uint64_t{0});
  EXPECT_TRUE(tree.empty() && pages.empty());
}

TEST_F(Trees, ByRankTheyAreASequence) {
  for (int step = 0; step < 40'000 && !HasFailure(); ++step) {
    const auto rank = std::array{std::size_t{0}, model.size(), pick(model.size() + 1)}[pick(3)];
    const auto value = std::to_string(step) + text();
    if (pick(200) == 0) {
      erase_some(step / 10'000 % 2 == 0 ? 100 : 2000);
    } else if (rank < model.size() && pick(4) == 0) {
      tree.replace_at(rank, value);
      model[rank].second = value;
    } else {
      tree.insert_at(rank, value);
      model.emplace(place(rank), "", value);
    }
    if (step % 1000 == 0)
      expect_as_model();
  }
}

TEST_F(Trees, GrowthAtAnEndLeavesFullPagesAndDeletionNoSparseOnes) {
  const std::string value(95, 'v');  // 20 fill a page
  for (int i = 0; i < 20'000; ++i) tree.insert_at(i % 2 == 0 ? 0 : tree.size(), value);
  EXPECT_LT(pages.size(), 1050u);
  while (tree.size() > 1000) tree.erase_range(pick(tree.size()), 1);
  EXPECT_LT(pages.size(), 300u);
}

TEST_F(Trees, ARangeGoesWithoutItsLeavesBeingRead) {
  for (int i = 0; i < 20'000; ++i) tree.insert_at(tree.size(), std::string(95, 'v'));
  reads = 0;
  tree.erase_range(7, 19'980);
  EXPECT_EQ(tree.size(), 20u);
  EXPECT_LT(reads, 100u);
}

TEST_F(Trees, ACursorSurvivesAChange) {
  for (int i = 1000; i < 3000; ++i) tree.put(std::to_string(i), "value");
  auto at = tree.at(5);
  tree.erase_range(0, 1990);
  EXPECT_EQ(at.key(), "1005");
  at.next();
  EXPECT_EQ(at.key(), "2996");
}

TEST_F(Trees, ACorruptPageIsToldFromAnIntactOne) {
  const Cell cells[] = {{"a", "1"}, {"bb", ""}, {"ccc", "333"}};
  const auto intact = Page::of(0, cells).bytes().str();
  for (std::size_t size = 0; size < intact.size(); ++size)
    EXPECT_FALSE(Page::well_formed(intact.substr(0, size)));
  for (int round = 0; round < 20'000; ++round) {
    auto bytes = intact;
    bytes[pick(bytes.size())] = static_cast<char>(pick(256));
    if (!Page::well_formed(bytes))
      continue;
    const Page page(Bytes(nullptr, bytes));
    for (std::size_t i = 0; i < page.size(); ++i)
      ASSERT_LE(page.cell(i).value.end(), bytes.data() + bytes.size());
  }
}

}  // namespace
}  // namespace kiwi
