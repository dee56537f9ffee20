#include "statemachine/types/hash.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kLastPlace = 0xffff;

/// (place, rank) of all fields, sorted.
std::vector<std::pair<std::uint64_t, std::uint64_t>> places_of(const Tree& fields, std::size_t place_bytes) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> places;
  places.reserve(fields.size());
  for (auto at = fields.at(0); at.valid(); at.next())
    places.emplace_back(read_big_endian(at.value(), place_bytes), at.rank());
  std::ranges::sort(places);
  return places;
}

}  // namespace

std::optional<Bytes> Hash::get(std::string_view field) const {
  const auto stored = fields().get(member_key(field));
  return stored ? std::optional(stored->window(stored->view().substr(kPlaceBytes))) : std::nullopt;
}

std::uint64_t Hash::take_place() {
  if (size() >= kOrderedFields)
    return kLastPlace;
  auto place = read_big_endian(collection_.header(), kPlaceBytes);
  if (place == kLastPlace) {  // fields came and went: close the gaps
    place = 0;
    for (const auto& [old, rank] : places_of(fields(), kPlaceBytes)) {
      auto stored = big_endian(place++, kPlaceBytes);
      stored += value_at(fields().at(rank));
      collection_.tree().replace_at(rank, stored);
    }
  }
  collection_.set_header(big_endian(place + 1, kPlaceBytes));
  return place;
}

bool Hash::set(std::string_view field, std::string_view value) {
  const auto key = member_key(field);
  auto place = kLastPlace;
  if (size() <= kOrderedFields) {
    const auto old = fields().get(key);
    place = old ? read_big_endian(old->view(), kPlaceBytes) : take_place();
  }
  auto stored = big_endian(place, kPlaceBytes);
  stored += value;
  return collection_.tree().put(key, stored);
}

void Hash::for_each(const Visitor& visit) const {
  if (size() > kOrderedFields) {
    for (auto at = fields().at(0); at.valid(); at.next()) visit(field_at(at), value_at(at));
    return;
  }
  for (const auto& [place, rank] : places_of(fields(), kPlaceBytes)) {
    const auto at = fields().at(rank);
    visit(field_at(at), value_at(at));
  }
}

}  // namespace kiwi
