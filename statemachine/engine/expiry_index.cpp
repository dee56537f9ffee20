#include "statemachine/engine/expiry_index.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/engine/storage_failure.hpp"

namespace kiwi {

ExpiryIndex::ExpiryIndex(Database& database, data_format::KeyspaceId keyspace, Generation& generation,
                         std::function<void()> before_search)
    : database_(database),
      keyspace_(keyspace),
      changes_(&generation.expiries[keyspace]),
      before_search_(std::move(before_search)),
      end_(data_format::expiry_rows(keyspace).end),
      upper_(end_) {}

void ExpiryIndex::load() {
  database_first_ms_ = 1;  // expiry times are at least 1: search from the beginning
  first_in_database();
  release();
}

void ExpiryIndex::add(std::uint64_t deadline_ms, const std::string& key) {
  Deadline deadline{deadline_ms, key};
  if (changes_->removed.erase(deadline) == 0) {
    changes_->added.insert(std::move(deadline));
    return;
  }
  // The iterator may have gone past this row; it may be the database's first again.
  release();
  if (database_first_ms_ == 0 || deadline_ms <= database_first_ms_) {
    database_first_ms_ = deadline_ms;
    database_first_key_.clear();
  }
}

void ExpiryIndex::remove(std::uint64_t deadline_ms, const std::string& key) {
  Deadline deadline{deadline_ms, key};
  if (changes_->added.erase(deadline) != 0)
    return;
  changes_->removed.insert(std::move(deadline));
  // Every row of the database before the known first one is removed already, so only that one matters.
  first_unsure_ = first_unsure_ || deadline_ms <= database_first_ms_;
}

std::optional<ExpiryIndex::Deadline> ExpiryIndex::first_in_database() {
  if (database_first_ms_ == 0)
    return std::nullopt;
  before_search_();
  if (!rows_) {
    rows_ = database_.iterate(nullptr, &upper_);
    rows_->Seek(data_format::expiry_row(database_first_ms_, database_first_key_, keyspace_));
  }
  for (; rows_->Valid(); rows_->Next()) {
    const auto parts = data_format::parse_expiry_row(rows_->key().ToStringView());
    if (!parts)
      throw_corruption("a row of the index of deadlines cannot be decoded");
    Deadline deadline{parts->deadline_ms, std::string(parts->key)};
    if (!changes_->removed.contains(deadline)) {
      database_first_ms_ = deadline.first;
      database_first_key_ = deadline.second;
      first_unsure_ = false;
      return deadline;
    }
  }
  if (!rows_->status().ok())
    throw StorageFailure(state_machine_error(StorageVerb::read, rows_->status(), "index of deadlines"));
  database_first_ms_ = 0;
  database_first_key_.clear();
  first_unsure_ = false;
  return std::nullopt;
}

std::optional<ExpiryIndex::Deadline> ExpiryIndex::first() {
  auto earliest = first_in_database();
  const auto& added = changes_->added;
  if (!added.empty() && (!earliest || *added.begin() < *earliest))
    earliest = *added.begin();
  return earliest;
}

std::uint64_t ExpiryIndex::first_time() {
  if (first_unsure_)
    first_in_database();
  if (changes_->added.empty())
    return database_first_ms_;
  const auto added = changes_->added.begin()->first;
  return database_first_ms_ == 0 ? added : std::min(added, database_first_ms_);
}

void ExpiryIndex::go_on_with(Generation& generation) {
  const auto earliest = first_time();
  // The rows that this generation adds join those of the database.
  const bool adds_there = !changes_->added.empty() && changes_->added.begin()->first == earliest;
  if (earliest != database_first_ms_ || adds_there)
    database_first_key_.clear();
  database_first_ms_ = earliest;
  changes_ = &generation.expiries[keyspace_];
  release();
}

}  // namespace kiwi
