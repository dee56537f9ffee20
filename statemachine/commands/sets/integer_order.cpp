#include "statemachine/commands/sets/integer_order.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/commands/common/text.hpp"

namespace kiwi {

bool is_small_integer_set(const Set& set) {
  if (set.size() > kOrderedIntegers)
    return false;
  auto at = set.members().at(0);
  while (at.valid() && parse_integer(Set::member_at(at))) at.next();
  return !at.valid();
}

std::vector<Reply> in_integer_order(std::vector<Reply> members) {
  if (members.size() > kOrderedIntegers)
    return members;
  std::vector<std::pair<std::int64_t, std::size_t>> order;
  for (const auto& member : members) {
    const auto value = parse_integer(member.text.view());
    if (!value)
      return members;
    order.emplace_back(*value, order.size());
  }
  std::ranges::sort(order);
  std::vector<Reply> sorted;
  sorted.reserve(members.size());
  for (const auto& [value, position] : order) sorted.push_back(std::move(members[position]));
  return sorted;
}

}  // namespace kiwi
