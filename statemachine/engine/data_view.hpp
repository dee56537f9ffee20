#pragma once

// The data as of one applied index, for readers on other threads while entries go on being applied.
//
// It is read as the overlay is: the write buffers, youngest first (generation_view.hpp), then a snapshot of
// RocksDB. The buffer that was being filled had not begun its way to the database, so the snapshot has
// nothing of it or of any later one. It has all of every buffer before those of the view. The buffer in
// between may or may not have arrived, which makes no difference, since the view asks it first.

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "statemachine/engine/database.hpp"
#include "statemachine/engine/generation_view.hpp"

namespace kiwi {

/// A row that a reader has read from the database, for the record cache.
struct FetchedRow {
  std::uint64_t generation = 0;  // the number of its view's youngest write buffer
  std::uint64_t hash = 0;
  std::string key;
  std::optional<data_format::Meta> meta;  // nothing: there is no row
  std::string payload;
};

/// What an overlay shares with its views, which may outlive it and the database. Any thread.
class OpenViews {
 public:
  explicit OpenViews(Database& database) : database_(database) {}

  std::size_t size() const;
  /// Waits for the readers that are at work, and lets no other begin. Then the database may be closed.
  void close();
  bool has_fetched() const { return fetched_bytes_.load(std::memory_order_relaxed) != 0; }
  std::vector<FetchedRow> take_fetched();

 private:
  friend class DataView;

  Database& database_;
  std::shared_mutex in_use_;
  std::atomic<bool> closed_ = false;
  mutable std::mutex mutex_;  // of what follows
  std::vector<const rocksdb::Snapshot*> snapshots_;
  std::vector<FetchedRow> fetched_;
  std::atomic<std::uint64_t> fetched_bytes_ = 0;
};

/// Made by Overlay::open_view(). Several threads may read it at once, and any may destroy it.
class DataView {
 public:
  using Buffers = std::vector<std::unique_ptr<const GenerationView>>;

  /// `buffers`: the youngest first; `generation` is its number.
  DataView(std::shared_ptr<OpenViews> all, const data_format::SystemState& state, Buffers buffers,
           std::uint64_t generation);
  DataView(const DataView&) = delete;
  DataView& operator=(const DataView&) = delete;
  ~DataView();

  /// database() and snapshot() are valid while this is held. It is not if the views are closed.
  std::shared_lock<std::shared_mutex> enter() const;
  bool is_closing() const { return all_->closed_; }
  Database& database() const { return all_->database_; }
  const rocksdb::Snapshot* snapshot() const { return snapshot_; }
  const data_format::SystemState& state() const { return state_; }
  const Buffers& buffers() const { return buffers_; }
  /// Without `meta`: there is no row. Dropped if it is long, or if many wait.
  void offer_to_cache(std::uint64_t hash, std::string_view key, const data_format::Meta* meta,
                      std::string_view payload) const;

 private:
  std::shared_ptr<OpenViews> all_;
  data_format::SystemState state_;
  Buffers buffers_;
  std::uint64_t generation_;
  const rocksdb::Snapshot* snapshot_ = nullptr;
};

}  // namespace kiwi
