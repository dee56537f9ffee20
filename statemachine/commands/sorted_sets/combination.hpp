#pragma once

// The union, intersection and difference of sorted sets and sets.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/transaction/transaction.hpp"

namespace kiwi {

enum class ScoreAggregate : std::uint8_t { sum, min, max };

/// A sorted set, or a set, whose members have the score 1.
class WeightedInput {
 public:
  /// Throws WRONGTYPE.
  WeightedInput(Transaction& tx, std::string_view key);

  /// By member_key().
  const Tree& members() const { return *members_; }
  /// For a value of members(). NaN where 0 and infinity meet.
  double weighted_score(std::string_view value) const;

  double weight = 1;

 private:
  const Tree* members_;
};

/// The result, which is held in memory and charged to the budget.
class Combination {
 public:
  using Scores = std::map<std::string, double, std::less<>>;

  explicit Combination(Budget& budget) : budget_(budget) {}
  Combination(const Combination&) = delete;
  Combination& operator=(const Combination&) = delete;
  ~Combination() { budget_.release(held_bytes_); }

  /// One of these is called, once, with at least one input.
  void unite(std::vector<WeightedInput> inputs, ScoreAggregate aggregate);
  void intersect(std::vector<WeightedInput> inputs, ScoreAggregate aggregate);
  void subtract(const std::vector<WeightedInput>& inputs);

  /// By member_key(). No score is NaN.
  const Scores& scores() const { return scores_; }

 private:
  void add(const WeightedInput& input, ScoreAggregate aggregate);
  void remove(const Tree& members);
  void insert(Scores::const_iterator hint, std::string_view key, double score);
  void charge_lookup(std::string_view key);

  Budget& budget_;
  Scores scores_;
  std::uint64_t held_bytes_ = 0;
};

/// The size of the intersection, but at most `limit` unless that is 0.
std::uint64_t count_common_members(std::vector<WeightedInput> inputs, std::uint64_t limit);

}  // namespace kiwi
