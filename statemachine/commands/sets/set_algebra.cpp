#include "statemachine/commands/sets/set_algebra.hpp"

#include <algorithm>
#include <bit>
#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "statemachine/types/set.hpp"

namespace kiwi {
namespace {

using Trees = std::vector<const Tree*>;

/// A lookup costs about as much as so many steps of a cursor.
constexpr std::uint64_t kStepsPerLookup = 16;

/// A key that is named again is left out.
Trees open_sets(Transaction& tx, std::span<const Bytes> keys) {
  Trees trees;
  std::set<std::string_view> seen;
  for (const auto& key : keys)
    if (seen.insert(key.view()).second)
      trees.push_back(&Set(tx.open(key.view(), Set::kType)).members());
  return trees;
}

/// Walks the union of some trees: a k-way merge on a heap of cursors.
class MergedCursor {
 public:
  MergedCursor(Budget& budget, const Trees& trees) : budget_(budget) {
    for (const auto* tree : trees) {
      if (!tree->root().is_leaf())
        hold(kPathBytes);
      push(tree->at(0));
    }
  }
  MergedCursor(const MergedCursor&) = delete;
  MergedCursor& operator=(const MergedCursor&) = delete;
  ~MergedCursor() { budget_.release(held_); }

  bool valid() const { return !heap_.empty(); }
  std::string_view key() const { return heap_.front().key(); }
  void next() {
    auto least = pop();
    while (valid() && key() == least.key()) advance(pop());
    advance(std::move(least));
  }

 private:
  /// The pages that a cursor keeps in memory, unless its key is longer than one.
  static constexpr std::uint64_t kPathBytes = 3 * kPageBytes;

  static bool is_later(const Tree::Cursor& a, const Tree::Cursor& b) { return a.key() > b.key(); }

  void hold(std::uint64_t bytes) {
    budget_.hold(bytes);
    held_ += bytes;
  }
  void push(Tree::Cursor at) {
    if (!at.valid())
      return;
    hold(at.key().size());
    budget_.work(std::bit_width(heap_.size()) * (1 + at.key().size() / kBytesPerStep));
    heap_.push_back(std::move(at));
    std::ranges::push_heap(heap_, is_later);
  }
  Tree::Cursor pop() {
    std::ranges::pop_heap(heap_, is_later);
    auto at = std::move(heap_.back());
    heap_.pop_back();
    budget_.release(at.key().size());
    held_ -= at.key().size();
    return at;
  }
  void advance(Tree::Cursor at) {
    at.next();
    push(std::move(at));
  }

  Budget& budget_;
  std::vector<Tree::Cursor> heap_;
  std::uint64_t held_ = 0;
};

/// Tells of ascending keys whether any of some trees has them. It walks the trees that are small for the
/// number of `questions`, and looks the keys up in the others.
class Membership {
 public:
  Membership(Budget& budget, const Trees& trees, std::uint64_t questions)
      : budget_(budget),
        probed_(select(trees, questions, true)),
        walked_(budget, select(trees, questions, false)) {}

  bool contains(std::string_view key) {
    budget_.work_on_bytes(key.size());
    while (walked_.valid() && walked_.key() < key) walked_.next();
    return (walked_.valid() && walked_.key() == key) ||
           std::ranges::any_of(probed_, [key](const Tree* tree) { return tree->get(key).has_value(); });
  }

 private:
  static Trees select(Trees trees, std::uint64_t questions, bool large) {
    std::erase_if(trees,
                  [=](const Tree* tree) { return (tree->size() / kStepsPerLookup >= questions) != large; });
    return trees;
  }

  Budget& budget_;
  Trees probed_;
  MergedCursor walked_;
};

}  // namespace

void unite_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink) {
  MergedCursor at(tx.budget(), open_sets(tx, keys));
  while (at.valid() && sink(at.key())) at.next();
}

void intersect_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink) {
  auto trees = open_sets(tx, keys);
  std::ranges::stable_sort(trees, {}, &Tree::size);
  const auto& smallest = *trees.front();
  std::deque<Membership> others;
  for (const auto* tree : std::span(trees).subspan(1))
    others.emplace_back(tx.budget(), Trees{tree}, smallest.size());
  for (auto at = smallest.at(0); at.valid(); at.next()) {
    const auto has_it = [&at](Membership& other) { return other.contains(at.key()); };
    if (std::ranges::all_of(others, has_it) && !sink(at.key()))
      return;
  }
}

void subtract_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink) {
  const auto& first = Set(tx.open(keys.front().view(), Set::kType)).members();
  Membership others(tx.budget(), open_sets(tx, keys.subspan(1)), first.size());
  for (auto at = first.at(0); at.valid(); at.next())
    if (!others.contains(at.key()) && !sink(at.key()))
      return;
}

}  // namespace kiwi
