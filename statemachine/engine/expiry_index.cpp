#include "statemachine/engine/expiry_index.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/engine/storage_failure.hpp"

namespace kiwi {

ExpiryIndex::ExpiryIndex(Database& database, data_format::KeyspaceId keyspace, Generation& generation,
                         std::function<void()> before_search)
    : database_(database),
      keyspace_(keyspace),
      generation_(&generation),
      added_(&generation.added_deadlines[keyspace]),
      before_search_(std::move(before_search)),
      end_(data_format::expiry_rows(keyspace).end),
      upper_(end_) {}

void ExpiryIndex::load() {
  database_first_ms_ = 1;  // expiry times are at least 1: search from the beginning
  first_in_database();
  release();
}

void ExpiryIndex::move(Generation::Entry& entry, std::uint64_t to_ms) {
  const auto from_ms = entry.slot.deadline_ms();
  if (from_ms != 0 && from_ms != entry.stored_deadline_ms)
    added_->erase(entry.added_deadline);
  else if (from_ms != 0 && from_ms <= database_first_ms_)
    first_unsure_ = true;  // the database's rows before its known first one are all removed already
  if (to_ms == 0)
    return;
  if (to_ms != entry.stored_deadline_ms) {
    entry.added_deadline = added_->emplace(to_ms, entry.key).first;
    return;
  }
  // The iterator may have gone past this row; it may be the database's first again.
  release();
  if (database_first_ms_ == 0 || to_ms <= database_first_ms_) {
    database_first_ms_ = to_ms;
    database_first_key_.clear();
  }
}

bool ExpiryIndex::is_removed(const data_format::ExpiryRowParts& row) const {
  const auto* entry = generation_->find(data_format::key_hash(row.key) ^ keyspace_salt(keyspace_), row.key);
  return entry != nullptr && entry->stored_deadline_ms == row.deadline_ms && entry->removes_deadline();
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
    if (!is_removed(*parts)) {
      database_first_ms_ = parts->deadline_ms;
      database_first_key_ = parts->key;
      first_unsure_ = false;
      return Deadline{database_first_ms_, database_first_key_};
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
  if (!added_->empty() && (!earliest || *added_->begin() < Generation::Deadline(*earliest)))
    earliest.emplace(*added_->begin());
  return earliest;
}

std::uint64_t ExpiryIndex::first_time() {
  if (first_unsure_)
    first_in_database();
  if (added_->empty())
    return database_first_ms_;
  const auto added = added_->begin()->first;
  return database_first_ms_ == 0 ? added : std::min(added, database_first_ms_);
}

void ExpiryIndex::go_on_with(Generation& generation) {
  const auto earliest = first_time();
  // The rows that this generation adds join those of the database.
  const bool adds_there = !added_->empty() && added_->begin()->first == earliest;
  if (earliest != database_first_ms_ || adds_there)
    database_first_key_.clear();
  database_first_ms_ = earliest;
  generation_ = &generation;
  added_ = &generation.added_deadlines[keyspace_];
  release();
}

}  // namespace kiwi
