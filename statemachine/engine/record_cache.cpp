#include "statemachine/engine/record_cache.hpp"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>

#include "statemachine/engine/prefetch.hpp"

namespace kiwi {

RecordCache::RecordCache(std::uint64_t most_bytes) {
  constexpr std::uint64_t kShardBytes = 256u << 10;
  const auto count = std::max<std::uint64_t>(1, most_bytes / kShardBytes);
  shards_.assign(count, Shard(most_bytes / count));
}

void RecordCache::clear() {
  for (auto& shard : shards_)
    if (shard.bytes() > 0)
      old_.push_back(shard.clear());
}

std::uint64_t RecordCache::bytes() const {
  const auto add = [](std::uint64_t sum, const Shard& shard) { return sum + shard.bytes(); };
  return std::accumulate(shards_.begin(), shards_.end(),
                         std::accumulate(old_.begin(), old_.end(), std::uint64_t{0}, add), add);
}

std::uint64_t RecordCache::Shard::content_bytes(const Line& line) {
  constexpr std::uint64_t kAllocationBytes = 64;  // malloc's and the reference count's share
  return kAllocationBytes + line.key.size() + line.record.payload.size();
}

const RecordCache::Line* RecordCache::Shard::find(std::uint64_t hash, std::string_view key) const {
  if (lines_.empty())
    return nullptr;
  const auto set = set_of(hash);
  for (auto at = set; at < set + kWays; ++at)
    if (hashes_[at] == hash && lines_[at].used && lines_[at].key == key)
      return &lines_[at];
  return nullptr;
}

const RecordCache::Line* RecordCache::Shard::any_with(std::uint64_t hash) const {
  if (lines_.empty())
    return nullptr;
  const auto set = set_of(hash);
  for (auto at = set; at < set + kWays; ++at)
    if (hashes_[at] == hash)
      return &lines_[at];
  return nullptr;
}

bool RecordCache::Shard::fetch_place(std::uint64_t hash) const {
  if (!lines_.empty())
    __builtin_prefetch(&hashes_[set_of(hash)]);
  return false;
}

bool RecordCache::Shard::fetch_entry(std::uint64_t hash) const {
  const auto* line = any_with(hash);
  if (line == nullptr)
    return false;
  __builtin_prefetch(line);
  __builtin_prefetch(reinterpret_cast<const char*>(line + 1) - 1);
  return true;
}

bool RecordCache::Shard::fetch_content(std::uint64_t hash) const {
  const auto* line = any_with(hash);
  if (line == nullptr || line->key.empty())
    return false;
  __builtin_prefetch(line->key.data());
  prefetch_value(line->record.payload);
  return true;
}

void RecordCache::Shard::put(std::uint64_t hash, std::string_view key, const data_format::Meta* meta,
                             std::string_view payload) {
  forget(hash, key);
  if (key.size() + payload.size() > kMaxItemBytes || most_bytes_ < 2 * kFirstLines * kLineBytes)
    return;
  // One piece of memory for both: a window would keep a whole buffer of the log or of a table alive.
  auto memory = std::make_shared_for_overwrite<char[]>(key.size() + payload.size());
  std::copy(payload.begin(), payload.end(), std::copy(key.begin(), key.end(), memory.get()));
  const auto place = place_for(hash);
  hashes_[place] = hash;
  auto& line = lines_[place];
  line.key = {memory.get(), key.size()};
  line.record.payload = Bytes(memory, {memory.get() + key.size(), payload.size()});
  if (meta != nullptr)
    line.record.meta = *meta;
  line.used = true;
  line.present = meta != nullptr;
  ++used_;
  content_bytes_ += content_bytes(line);
  while (bytes() > most_bytes_) empty(lines_[next_out_++ % lines_.size()]);
}

std::size_t RecordCache::Shard::place_for(std::uint64_t hash) {
  if (lines_.empty()) {
    hashes_.resize(kFirstLines);
    lines_.resize(kFirstLines);
  }
  do {
    const auto set = set_of(hash);
    for (auto at = set; at < set + kWays; ++at)
      if (!lines_[at].used)
        return at;
  } while (2 * used_ > lines_.size() && grow());
  const auto place = set_of(hash) + next_out_++ % kWays;
  empty(lines_[place]);
  return place;
}

bool RecordCache::Shard::grow() {
  if (bytes() + lines_.size() * kLineBytes > most_bytes_)
    return false;
  std::vector<std::uint64_t> hashes(2 * hashes_.size());
  std::vector<Line> lines(2 * lines_.size());
  // From here on nothing fails. These two are the old ones then.
  hashes.swap(hashes_);
  lines.swap(lines_);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!lines[i].used)
      continue;
    const auto place = set_of(hashes[i]) + i % kWays;  // each set becomes two: nobody else comes here
    hashes_[place] = hashes[i];
    lines_[place] = std::move(lines[i]);
  }
  return true;
}

void RecordCache::Shard::forget(std::uint64_t hash, std::string_view key) {
  if (const auto* line = find(hash, key))
    empty(lines_[static_cast<std::size_t>(line - lines_.data())]);
}

void RecordCache::Shard::empty(Line& line) {
  if (!line.used)
    return;
  content_bytes_ -= content_bytes(line);
  --used_;
  line = {};
}

}  // namespace kiwi
