#include "statemachine/engine/data_view.hpp"

#include <utility>

#include "statemachine/engine/record_cache.hpp"

namespace kiwi {

std::size_t OpenViews::size() const {
  const std::lock_guard lock(mutex_);
  return snapshots_.size();
}

void OpenViews::close() {
  closed_ = true;
  const std::lock_guard alone(in_use_);
  const std::lock_guard lock(mutex_);
  for (const auto* snapshot : std::exchange(snapshots_, {})) database_.unpin(snapshot);
}

std::vector<FetchedRow> OpenViews::take_fetched() {
  const std::lock_guard lock(mutex_);
  fetched_bytes_ = 0;
  return std::exchange(fetched_, {});
}

DataView::DataView(std::shared_ptr<OpenViews> all, const data_format::SystemState& state, Buffers buffers,
                   std::uint64_t generation)
    : all_(std::move(all)), state_(state), buffers_(std::move(buffers)), generation_(generation) {
  const std::lock_guard lock(all_->mutex_);
  auto& place = all_->snapshots_.emplace_back();
  place = snapshot_ = database().pin();
}

DataView::~DataView() {
  const std::lock_guard lock(all_->mutex_);
  if (std::erase(all_->snapshots_, snapshot_) != 0)
    database().unpin(snapshot_);
}

std::shared_lock<std::shared_mutex> DataView::enter() const {
  // Before the lock too: readers that keep coming must not starve close().
  if (is_closing())
    return {};
  std::shared_lock lock(all_->in_use_);
  if (is_closing())
    lock.unlock();
  return lock;
}

void DataView::offer_to_cache(std::uint64_t hash, std::string_view key, const data_format::Meta* meta,
                              std::string_view payload) const {
  // They are taken on the IO thread: under a millisecond of work.
  constexpr std::uint64_t kMostBytes = 512u << 10;
  constexpr std::uint64_t kFetchedRowBytes = 256;
  const auto bytes = key.size() + payload.size();
  if (bytes > RecordCache::kMaxItemBytes || all_->fetched_bytes_ > kMostBytes)
    return;
  FetchedRow row{generation_, hash, std::string(key), meta != nullptr ? std::optional(*meta) : std::nullopt,
                 std::string(payload)};
  const std::lock_guard lock(all_->mutex_);
  all_->fetched_.push_back(std::move(row));
  all_->fetched_bytes_ += kFetchedRowBytes + bytes;
}

}  // namespace kiwi
