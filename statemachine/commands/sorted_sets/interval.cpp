#include "statemachine/commands/sorted_sets/interval.hpp"

#include <string>
#include <utility>

#include "statemachine/commands/common/double_text.hpp"

namespace kiwi {

Interval::Interval(RangeBy by, std::string_view from, std::string_view to, bool reverse)
    : by_(by), reverse_(reverse) {
  if (reverse && by != RangeBy::rank)
    std::swap(from, to);
  lower_ = parse_end(from, false);
  upper_ = parse_end(to, true);
}

Interval::End Interval::parse_end(std::string_view text, bool upper) const {
  if (by_ == RangeBy::rank)
    return {.index = to_integer(text)};
  const bool exclusive = text.starts_with('(');
  const bool after = upper != exclusive;
  if (by_ == RangeBy::score) {
    const auto score = parse_double_leniently(text.substr(exclusive ? 1 : 0));
    if (!score)
      fail("ERR min or max is not a float");
    return {.score = *score, .after = after};
  }
  if (exclusive || text.starts_with('['))
    return {.member = text.substr(1), .after = after};
  if (text != "-" && text != "+")
    fail("ERR min or max not valid string range item");
  return {.after = text == "+", .outermost = true};
}

std::uint64_t Interval::members_before(const SortedSet& set, const End& end) const {
  if (by_ == RangeBy::score)
    return end.after ? set.rank_after(end.score) : set.rank_of(end.score);
  if (end.outermost)
    return end.after ? set.size() : 0;
  return end.after ? set.lex_rank(std::string(end.member) + '\0') : set.lex_rank(end.member);
}

RankRange Interval::ranks_in(const SortedSet& set) const {
  if (by_ == RangeBy::rank) {
    const auto ranks = rank_range(lower_.index, upper_.index, set.size());
    return {reverse_ ? set.size() - ranks.first - ranks.count : ranks.first, ranks.count};
  }
  const auto first = members_before(set, lower_);
  const auto end = members_before(set, upper_);
  return {first, end > first ? end - first : 0};
}

}  // namespace kiwi
