#include "statemachine/types/sorted_set.hpp"

#include <bit>
#include <cmath>

#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kSignBit = 1ull << 63;

std::uint64_t sortable(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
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
  if (!at.value().empty())
    return -0.0;
  const auto bits = read_big_endian(at.key());
  return std::bit_cast<double>((bits & kSignBit) != 0 ? bits & ~kSignBit : ~bits);
}

std::optional<double> SortedSet::score(std::string_view member) const {
  const auto stored = scores_.get(member_key(member));
  return stored ? std::optional(stored_score(stored->view())) : std::nullopt;
}

bool SortedSet::set(std::string_view member, double score) {
  const auto key = member_key(member);
  const auto old = scores_.get(key);
  if (old && stored_score(old->view()) == score)
    return false;
  if (old)
    order_.erase(order_key(stored_score(old->view()), member));
  order_.put(order_key(score, member), score == 0 && std::signbit(score) ? "-" : "");
  return scores_.put(key, big_endian(std::bit_cast<std::uint64_t>(score)));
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

}  // namespace kiwi
