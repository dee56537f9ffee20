#include "statemachine/engine/key_cursor.hpp"

#include <utility>

#include "statemachine/engine/storage_failure.hpp"

namespace kiwi {

KeyCursor::KeyCursor(Database& database, std::span<Generation* const> generations,
                     data_format::KeyspaceId keyspace, std::uint64_t from_hash)
    : range_(data_format::key_rows(keyspace)), upper_(range_.end) {
  for (auto* generation : generations) {
    const auto& order = generation->keys_in_order();
    changes_.push_back(
        {order.lower_bound({keyspace, from_hash, {}}), order.lower_bound({keyspace + 1, 0, {}})});
    if (generation->erased_all)
      return;
  }
  rows_ = database.iterate(nullptr, &upper_);
  rows_->Seek(data_format::key_row(from_hash, {}, keyspace));
}

std::optional<Generation::Position> KeyCursor::row_position() const {
  if (!rows_)
    return std::nullopt;
  if (!rows_->Valid()) {
    if (!rows_->status().ok())
      throw StorageFailure(state_machine_error(StorageVerb::read, rows_->status(), "walk over the keys"));
    return std::nullopt;
  }
  const auto parts = data_format::parse_key_row(rows_->key().ToStringView());
  if (!parts)
    throw_corruption("the row of a key cannot be decoded");
  return Generation::Position{parts->keyspace, parts->hash, parts->key};
}

bool KeyCursor::next() {
  for (;;) {
    if (std::exchange(row_is_used_, false))
      rows_->Next();
    const auto row = row_position();
    auto least = row;
    for (const auto& changes : changes_)
      if (changes.at != changes.end && (!least || changes.at->first < *least))
        least = changes.at->first;
    if (!least)
      return false;
    position_ = *least;
    row_is_used_ = row == least;
    const Generation::Slot* youngest = nullptr;
    for (auto& changes : changes_) {
      if (changes.at == changes.end || changes.at->first != position_)
        continue;
      if (youngest == nullptr)
        youngest = &changes.at->second->slot;
      ++changes.at;
    }
    if (youngest == nullptr) {
      std::string_view payload;
      if (!data_format::decode_record(rows_->value().ToStringView(), meta_, payload))
        throw_corruption("the record of a key cannot be decoded");
      return true;
    }
    if (youngest->present) {
      meta_ = youngest->record.meta;
      return true;
    }
  }
}

}  // namespace kiwi
