#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/engine/data_format.hpp"
#include "statemachine/engine/database.hpp"
#include "statemachine/engine/generation.hpp"

namespace kiwi {

/// Walks over the keys of one keyspace in the order of hash and key: the rows of the database, merged with
/// the changes that it may not hold yet. Keys whose time has passed are among them. Nothing may be changed
/// meanwhile. Throws StorageFailure.
class KeyCursor {
 public:
  /// `generations`: the youngest first.
  KeyCursor(Database& database, std::span<Generation* const> generations, data_format::KeyspaceId keyspace,
            std::uint64_t from_hash);
  KeyCursor(const KeyCursor&) = delete;
  KeyCursor& operator=(const KeyCursor&) = delete;

  /// To the first key, then to the next one. False: there is none. The parts are valid until the next call.
  bool next();
  std::uint64_t hash() const { return position_.hash; }
  std::string_view key() const { return position_.key; }
  const data_format::Meta& meta() const { return meta_; }

 private:
  struct Changes {
    Generation::Order::const_iterator at, end;
  };
  std::optional<Generation::Position> row_position() const;

  data_format::RowRange range_;
  rocksdb::Slice upper_;
  std::unique_ptr<rocksdb::Iterator> rows_;  // null: a generation hides all of them
  bool row_is_used_ = false;
  std::vector<Changes> changes_;
  Generation::Position position_;
  data_format::Meta meta_;
};

}  // namespace kiwi
