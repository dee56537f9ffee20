#include "statemachine/engine/generation.hpp"

#include <algorithm>
#include <tuple>

#include "messages/fault_points.hpp"
#include "statemachine/engine/prefetch.hpp"

namespace kiwi {
namespace {
constexpr std::size_t kRowsAhead = 4;
constexpr std::size_t kPayloadBytesAhead = 256;  // the CPU sees by itself how it goes on
}  // namespace

const Generation::Entry* Generation::any_with(std::uint64_t hash) const {
  const auto& shard = shard_of(hash);
  if (shard.places.empty())
    return nullptr;
  auto at = hash & shard.mask();
  while (shard.places[at].entry != nullptr && shard.places[at].hash != hash) at = (at + 1) & shard.mask();
  return shard.places[at].entry;
}

bool Generation::fetch_entry(std::uint64_t hash) const {
  const auto* entry = any_with(hash);
  if (entry == nullptr)
    return false;
  prefetch_bytes(entry, sizeof(Entry));
  return true;
}

bool Generation::fetch_content(std::uint64_t hash) const {
  const auto* entry = any_with(hash);
  if (entry == nullptr)
    return false;
  __builtin_prefetch(entry->key.data());
  prefetch_value(entry->slot.record.payload);
  return true;
}

Generation::Entry& Generation::add(std::uint64_t hash, std::string_view key) {
  auto& shard = index_[shard_number(hash)];
  shard.make_room_for_one();
  entries_.push_back({hash, std::string(key), {}});
  shard.put({hash, &entries_.back()});
  return entries_.back();
}

bool Generation::destroy_some(std::size_t most) {
  // A key has at most one deadline in each of the sets: they are empty when the entries are.
  for (; most > 0 && !entries_.empty(); --most) {
    entries_.pop_front();
    for (auto* deadlines : {&added, &removed})
      if (!deadlines->empty())
        deadlines->erase(deadlines->begin());
  }
  return !entries_.empty();
}

void Generation::Shard::make_room_for_one() {
  if (3 * (used + 1) <= 2 * places.size())
    return;
  Shard larger{std::vector<Place>(std::max<std::size_t>(8, 2 * places.size()))};
  for (const auto& place : places)
    if (place.entry != nullptr)
      larger.put(place);
  *this = std::move(larger);
}

void Generation::Shard::put(const Place& place) {
  auto at = place.hash & mask();
  while (places[at].entry != nullptr) at = (at + 1) & mask();
  places[at] = place;
  ++used;
}

std::vector<const Generation::Entry*> Generation::changed_in_order(std::uint64_t from_hash) const {
  // With copies of the hashes: else each comparison waits for memory.
  std::vector<Place> places;
  places.reserve(changed.size());
  for (auto* entry : changed)
    if (entry->hash >= from_hash)
      places.push_back({entry->hash, entry});
  std::sort(places.begin(), places.end(), [](const Place& a, const Place& b) {
    return std::tie(a.hash, a.entry->key) < std::tie(b.hash, b.entry->key);
  });
  std::vector<const Entry*> ordered(places.size());
  std::ranges::transform(places, ordered.begin(), &Place::entry);
  return ordered;
}

void Generation::collect(RowSink& rows) const {
  static_assert(data_format::kExpirySpace < data_format::kKeySpace);
  for (auto out = removed.begin(), in = added.begin(); out != removed.end() || in != added.end();) {
    if (in == added.end() || (out != removed.end() && *out < *in)) {
      rows.remove(data_format::expiry_row(out->first, out->second));
      ++out;
    } else {
      rows.put(data_format::expiry_row(in->first, in->second), {});
      ++in;
    }
  }
  const auto ordered = changed_in_order(0);
  for (std::size_t i = 0; i < ordered.size(); ++i) {
    // In this order they lie anywhere in memory.
    if (i + 2 * kRowsAhead < ordered.size())
      prefetch_bytes(ordered[i + 2 * kRowsAhead], sizeof(Entry));
    if (i + kRowsAhead < ordered.size()) {
      const auto& next = *ordered[i + kRowsAhead];
      const auto payload = next.slot.record.payload.view().substr(0, kPayloadBytesAhead);
      __builtin_prefetch(next.key.data());
      prefetch_bytes(payload.data(), payload.size());
    }
    const auto* entry = ordered[i];
    const auto& s = entry->slot;
    if (!s.present && !s.in_database)
      continue;
    if (KIWI_MUTANT(batch_tail_lost) && changed.size() > 1 && entry == changed.back())
      continue;
    const auto row = data_format::key_row(entry->hash, entry->key);
    if (s.present)
      rows.put(row, data_format::encode_record_header(s.record.meta).view(), s.record.payload.view());
    else
      rows.remove(row);
  }
}

}  // namespace kiwi
