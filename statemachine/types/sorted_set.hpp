#pragma once

// A sorted set. Tree 0 maps member_key(member) to be64(the bits of the score). Tree 1 has the order: its keys
// are be64(the score's bits, changed so that they sort) | member, and its values are empty. A negative zero
// is stored as 0, as in a small sorted set of Redis.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "statemachine/transaction/collection.hpp"
#include "statemachine/types/member_key.hpp"

namespace kiwi {

/// No score is NaN.
class SortedSet {
 public:
  static constexpr auto kType = data_format::ValueType::zset;

  explicit SortedSet(Collection& collection) : scores_(collection.tree(0)), order_(collection.tree(1)) {}

  std::uint64_t size() const { return order_.size(); }
  std::optional<double> score(std::string_view member) const;
  /// True: the member is new. An equal score changes nothing.
  bool set(std::string_view member, double score);
  /// As set(), for a caller that knows the member's score: `old` must be what score() gives.
  void change(std::string_view member, std::optional<double> old, double score);
  bool erase(std::string_view member);
  void erase_range(std::uint64_t rank, std::uint64_t count);

  /// The number of elements before (score, member).
  std::uint64_t rank_of(double score, std::string_view member = {}) const;
  /// The number of elements with this score or a lower one.
  std::uint64_t rank_after(double score) const;
  /// The number of members that are less than `member`. Means nothing unless the members ascend with their
  /// ranks, as they do when all scores are equal.
  std::uint64_t lex_rank(std::string_view member) const;
  /// In the order of score, then member.
  Tree::Cursor at(std::uint64_t rank) const { return order_.at(rank); }
  static std::string_view member_at(const Tree::Cursor& at) { return at.key().substr(sizeof(double)); }
  static double score_at(const Tree::Cursor& at);

  /// For scans: member_of() the key is the member, and stored_score() of the value its score.
  const Tree& scores() const { return scores_; }
  static double stored_score(std::string_view value);

 private:
  Tree& scores_;
  Tree& order_;
};

}  // namespace kiwi
