#include "statemachine/types/sorted_set.hpp"

#include <bit>

#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kSignBit = 1ull << 63;

std::uint64_t score_bits(double score) { return score == 0 ? 0 : std::bit_cast<std::uint64_t>(score); }

std::uint64_t sortable(double score) {
  const auto bits = score_bits(score);
  return (bits & kSignBit) != 0 ? ~bits : bits | kSignBit;
}

std::string order_key(double score, std::string_view member) {
  auto key = big_endian(sortable(score));
  key += member;
  return key;
}

}  // namespace

double SortedSet::stored_score(std::string_view value) {
  return std::bit_cast<double>(read_big_endian(value));
}

double SortedSet::score_at(const Tree::Cursor& at) {
  const auto bits = read_big_endian(at.key());
  return std::bit_cast<double>((bits & kSignBit) != 0 ? bits & ~kSignBit : ~bits);
}

std::optional<double> SortedSet::score(std::string_view member) const {
  const auto stored = scores_.get(member_key(member));
  return stored ? std::optional(stored_score(stored->view())) : std::nullopt;
}

bool SortedSet::set(std::string_view member, double score) {
  const auto old = this->score(member);
  if (old != score)
    change(member, old, score);
  return !old;
}

void SortedSet::change(std::string_view member, std::optional<double> old, double score) {
  if (old)
    order_.erase(order_key(*old, member));
  order_.put(order_key(score, member), {});
  scores_.put(member_key(member), big_endian(score_bits(score)));
}

bool SortedSet::erase(std::string_view member) {
  const auto old = score(member);
  if (!old)
    return false;
  order_.erase(order_key(*old, member));
  return scores_.erase(member_key(member));
}

void SortedSet::erase_range(std::uint64_t rank, std::uint64_t count) {
  if (rank == 0 && count >= size()) {
    scores_.erase_range(0, count);
  } else {
    for (auto it = at(rank); it.valid() && it.rank() - rank < count; it.next())
      scores_.erase(member_key(member_at(it)));
  }
  order_.erase_range(rank, count);
}

std::uint64_t SortedSet::rank_of(double score, std::string_view member) const {
  return order_.rank_of(order_key(score, member));
}

std::uint64_t SortedSet::rank_after(double score) const {
  return order_.rank_of(big_endian(sortable(score) + 1));
}

std::uint64_t SortedSet::lex_rank(std::string_view member) const {
  if (size() == 0)
    return 0;
  if (const double lowest = score_at(at(0)); rank_after(lowest) == size())
    return rank_of(lowest, member);
  std::uint64_t low = 0;
  for (auto high = size(); low < high;) {
    const auto middle = low + (high - low) / 2;
    if (member_at(at(middle)) < member)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

}  // namespace kiwi
