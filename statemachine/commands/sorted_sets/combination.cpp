#include "statemachine/commands/sorted_sets/combination.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>

#include "statemachine/types/set.hpp"
#include "statemachine/types/sorted_set.hpp"

namespace kiwi {
namespace {

double zero_if_nan(double score) { return std::isnan(score) ? 0 : score; }

/// MIN and MAX pass over a NaN in `next`.
double aggregated(ScoreAggregate aggregate, double so_far, double next) {
  if (aggregate == ScoreAggregate::sum)
    return zero_if_nan(so_far + next);
  return aggregate == ScoreAggregate::min ? std::min(so_far, next) : std::max(so_far, next);
}

/// Redis adds scores in this order, on which the rounding of a sum depends.
void smallest_first(std::vector<WeightedInput>& inputs) {
  std::ranges::stable_sort(inputs, {}, [](const WeightedInput& input) { return input.members().size(); });
}

/// For the member of the first input at `at`. Nothing: another input lacks it.
std::optional<double> common_score(const std::vector<WeightedInput>& inputs, const Tree::Cursor& at,
                                   ScoreAggregate aggregate) {
  double score = zero_if_nan(inputs.front().weighted_score(at.value()));
  for (std::size_t i = 1; i < inputs.size(); ++i) {
    const auto value = inputs[i].members().get(at.key());
    if (!value)
      return std::nullopt;
    score = aggregated(aggregate, score, inputs[i].weighted_score(value->view()));
  }
  return score;
}

const Tree& member_tree(Transaction& tx, std::string_view key) {
  const auto meta = tx.meta(key);
  if (meta && meta->type == Set::kType)
    return Set(tx.open(key, Set::kType)).members();
  return SortedSet(tx.open(key, SortedSet::kType)).scores();
}

}  // namespace

WeightedInput::WeightedInput(Transaction& tx, std::string_view key) : members_(&member_tree(tx, key)) {}

double WeightedInput::weighted_score(std::string_view value) const {
  // Volatile, or a compiler may fuse the product with a later sum, and replicas would round differently.
  const volatile double product = weight * (value.empty() ? 1 : SortedSet::stored_score(value));
  return product;
}

void Combination::unite(std::vector<WeightedInput> inputs, ScoreAggregate aggregate) {
  smallest_first(inputs);
  for (const auto& input : inputs) add(input, aggregate);
}

void Combination::intersect(std::vector<WeightedInput> inputs, ScoreAggregate aggregate) {
  smallest_first(inputs);
  for (auto at = inputs.front().members().at(0); at.valid(); at.next())
    if (const auto score = common_score(inputs, at, aggregate))
      insert(scores_.end(), at.key(), *score);
}

void Combination::subtract(const std::vector<WeightedInput>& inputs) {
  add(inputs.front(), ScoreAggregate::sum);
  for (std::size_t i = 1; i < inputs.size(); ++i) remove(inputs[i].members());
}

void Combination::add(const WeightedInput& input, ScoreAggregate aggregate) {
  for (auto at = input.members().at(0); at.valid(); at.next()) {
    const double score = zero_if_nan(input.weighted_score(at.value()));
    charge_lookup(at.key());
    const auto place = scores_.lower_bound(at.key());
    if (place != scores_.end() && place->first == at.key())
      place->second = aggregated(aggregate, place->second, score);
    else
      insert(place, at.key(), score);
  }
}

/// Walks the smaller side.
void Combination::remove(const Tree& members) {
  if (scores_.size() < members.size()) {
    std::erase_if(scores_, [&](const auto& element) { return members.get(element.first).has_value(); });
    return;
  }
  for (auto at = members.at(0); at.valid(); at.next()) {
    charge_lookup(at.key());
    if (const auto found = scores_.find(at.key()); found != scores_.end())
      scores_.erase(found);
  }
}

void Combination::insert(Scores::const_iterator hint, std::string_view key, double score) {
  constexpr std::uint64_t kNodeBytes = 96;
  budget_.hold(kNodeBytes + key.size());
  held_bytes_ += kNodeBytes + key.size();
  scores_.emplace_hint(hint, key, score);
}

void Combination::charge_lookup(std::string_view key) {
  budget_.work(std::bit_width(scores_.size()) / 2 + key.size() / kBytesPerStep);
}

std::uint64_t count_common_members(std::vector<WeightedInput> inputs, std::uint64_t limit) {
  smallest_first(inputs);
  std::uint64_t count = 0;
  for (auto at = inputs.front().members().at(0); at.valid(); at.next())
    if (common_score(inputs, at, ScoreAggregate::sum) && ++count == limit)
      break;
  return count;
}

}  // namespace kiwi
