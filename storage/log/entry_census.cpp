#include "storage/log/entry_census.hpp"

#include <utility>

namespace kiwi::storage {

Decoded<void> EntryCensus::take(const Entry& entry) {
  const auto index = entry.id.index;
  auto& out = recovered_;
  if (out.runs.empty() || out.runs.back().term != entry.id.term) {
    out.runs.push_back({entry.id.term, index});
  }
  if (entry.kind == EntryKind::membership) {
    auto membership = decode_membership(entry.payload.view());
    if (!membership) {
      return tl::unexpected(DecodeError{"a membership that cannot be read: " + membership.error().what});
    }
    out.memberships.emplace_back(entry.id, std::move(*membership));
  }
  out.last_stamp_ms = entry.stamp_ms;
  last_ = entry.id;
  ++out.entries;
  out.entry_bytes += weight_bytes(entry);
  ++entries_since_mark_;
  if (out.entry_bytes - mark_bytes_ >= kLogMarkBytes || entries_since_mark_ >= kLogMarkEntries) {
    out.marks.push_back({index, out.entry_bytes, entry.stamp_ms});
    mark_bytes_ = out.entry_bytes;
    entries_since_mark_ = 0;
  }
  return {};
}

void forget_purged(Recovered& recovered, const LogShape& shape) {
  const auto purged = shape.state.purged;
  const auto first = purged.index + 1;
  recovered.purged = purged;
  recovered.last = shape.state.last;
  recovered.runs = shape.runs;
  recovered.entries = recovered.last.index.value - purged.index.value;
  recovered.base_membership = shape.members->base;
  std::erase_if(recovered.memberships, [&](const auto& m) { return m.first.index < first; });
  std::erase_if(recovered.marks, [&](const auto& mark) { return mark.index < first; });
  if (recovered.entries == 0) {
    recovered.memberships.clear();
    recovered.marks.clear();
    recovered.last_stamp_ms = 0;
    recovered.entry_bytes = 0;
  }
}

}  // namespace kiwi::storage
