#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "statemachine/engine/database.hpp"
#include "statemachine/engine/generation.hpp"

namespace kiwi {

/// The expiry times of one keyspace in their order: the database's rows, with the changes of the generation
/// that is being filled.
class ExpiryIndex {
 public:
  using Deadline = std::pair<std::uint64_t, std::string>;

  /// Takes the database for empty of such rows. `before_search` returns once the database has all earlier
  /// generations, or throws.
  ExpiryIndex(Database& database, data_format::KeyspaceId keyspace, Generation& generation,
              std::function<void()> before_search);
  ExpiryIndex(const ExpiryIndex&) = delete;
  ExpiryIndex& operator=(const ExpiryIndex&) = delete;
  /// Right after opening, if it is not empty.
  void load();

  /// Before the entry's slot gets another deadline; 0: none. Never asks the database.
  void move(Generation::Entry& entry, std::uint64_t to_ms);
  /// 0: no key expires.
  std::uint64_t first_time();
  std::optional<Deadline> first();

  /// The changes so far are the database's from now on. Asks it only if first_time() would.
  void go_on_with(Generation& generation);
  /// Holds on to nothing of the database.
  void release() { rows_.reset(); }

 private:
  std::optional<Deadline> first_in_database();
  bool is_removed(const data_format::ExpiryRowParts& row) const;

  Database& database_;
  data_format::KeyspaceId keyspace_;
  const Generation* generation_;
  Generation::Deadlines* added_;
  std::function<void()> before_search_;
  std::string end_;
  rocksdb::Slice upper_;
  /// The earliest time of the database's rows that this generation does not remove; 0: none. Below it there
  /// are only tombstones, which are slow to walk over: every search begins here.
  std::uint64_t database_first_ms_ = 0;
  /// The same among the rows of that time, of which there may be millions: none with a lower key is left.
  std::string database_first_key_;
  /// That row may be removed by now, so the database must be asked.
  bool first_unsure_ = false;
  std::unique_ptr<rocksdb::Iterator> rows_;
};

}  // namespace kiwi
