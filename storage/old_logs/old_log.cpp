#include "storage/old_logs/old_log.hpp"

#include <memory>
#include <string>
#include <utility>

#include "messages/fault_points.hpp"
#include "storage/db/cut_manifest.hpp"
#include "storage/fs/real_env.hpp"
#include "storage/fs/storage_status.hpp"
#include "storage/log/entry_census.hpp"
#include "storage/old_logs/entry_rows.hpp"
#include "storage/old_logs/recycled_wal.hpp"
#include "storage/old_logs/wal_scan.hpp"

namespace kiwi::storage {
namespace {

constexpr Doing kRecovering{StorageSubject::log, StorageVerb::open, StorageOutcome::not_written};

tl::unexpected<StorageError> damaged(const std::string& cause) {
  return tl::unexpected(make_error(kRecovering, StorageKind::corruption, cause));
}
tl::unexpected<StorageError> damaged_from(Index first_bad, const std::string& cause) {
  return damaged("log damaged, first bad index " + to_string(first_bad) + ": " + cause);
}

/// Reads all keys in order and checks each.
class Reader {
 public:
  Reader(const LogState& state, Recovered& recovered, const OldEntries& each)
      : state_(state), recovered_(recovered), each_(each) {}

  Result<void> read(const OldDatabase& db, Index durable_applied) {
    expected_ = state_.purged.index + 1;
    if (db.entries_apart()) {
      if (auto all = read_family(db, db->DefaultColumnFamily(), Keys::others); !all) {
        return tl::unexpected(all.error());
      }
    }
    if (auto all = read_family(db, db.entries(), db.entries_apart() ? Keys::entries : Keys::all); !all) {
      return tl::unexpected(all.error());
    }
    return finish(durable_applied);
  }

 private:
  /// That a column family may hold.
  enum class Keys { all, entries, others };

  Result<void> read_family(const OldDatabase& db, rocksdb::ColumnFamilyHandle* family, Keys keys) {
    rocksdb::ReadOptions read_options;
    read_options.fill_cache = false;
    read_options.readahead_size = 1u << 20;
    const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(read_options, family));
    const auto first_kept = db.key_of_entries(expected_);
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      const bool is_entry = is_entries_key(it->key().ToStringView());
      if (keys != Keys::all && is_entry != (keys == Keys::entries)) {
        return damaged(is_entry ? "an entry outside the column family of entries"
                                : "a key among the entries that is not that of an entry");
      }
      if (is_entry && !is_key_of_format(it->key().ToStringView(), db.format())) {
        return damaged("a row of entries that is not of format " + std::to_string(db.format()));
      }
      // What was purged may lie there still (row_format.hpp), in any number and any order of leaving.
      if (is_entry && it->key().ToStringView() < first_kept) {
        it->Seek(first_kept);
        if (!it->Valid()) {
          break;
        }
      }
      if (auto taken = take(it->key().ToStringView(), it->value().ToStringView()); !taken) {
        return taken;
      }
    }
    if (!it->status().ok()) {
      auto error = to_open_error(it->status(), kRecovering, "reading the log");
      if (error.kind == StorageKind::corruption) {
        return damaged_from(expected_, error.cause);
      }
      return tl::unexpected(std::move(error));
    }
    return {};
  }

  Result<void> take(std::string_view key, std::string_view value) {
    if (is_entries_key(key)) {
      return take_entries(key, value);
    }
    if (is_binding_key(key)) {
      const auto binding = decode_binding(key, value);
      if (!binding) {
        return damaged("a peer binding is damaged: " + binding.error().what);
      }
      recovered_.bindings.push_back(*binding);
      return {};
    }
    if (key == kIdentityKey) {
      auto identity = decode_identity(value);
      if (!identity) {
        return damaged("the identity is damaged: " + identity.error().what);
      }
      has_identity_ = true;
      recovered_.identity = std::move(*identity);
      return {};
    }
    if (key == kMembersKey) {
      auto members = decode_members(value);
      if (!members) {
        return damaged("the membership as of the purge point is damaged: " + members.error().what);
      }
      recovered_.base_membership = std::move(*members);
      return {};
    }
    return key == kStateKey ? Result<void>() : damaged("unknown key in the log database");
  }

  Result<void> take_entries(std::string_view key, std::string_view value) {
    if (is_entry_key(key) && last_index_of_key(key) != expected_) {
      return another_follows(last_index_of_key(key));
    }
    // The window has no owner: it is used before the iterator moves on, and whoever keeps an entry copies its
    // payload.
    RowEntries row(key, Bytes(nullptr, value));
    while (true) {
      const auto entry = row.next();
      if (!entry) {
        return damaged_from(expected_, entry.error().what);
      }
      if (!*entry) {
        return {};
      }
      // A row may begin before the purge point.
      if ((*entry)->id.index > state_.purged.index) {
        if (auto taken = take_entry(**entry); !taken) {
          return taken;
        }
      }
    }
  }

  tl::unexpected<StorageError> another_follows(Index index) const {
    return damaged_from(
        std::min(index, expected_),
        "index " + to_string(expected_) + " should follow, index " + to_string(index) + " does");
  }

  Result<void> take_entry(const Entry& entry) {
    if (entry.id.index != expected_) {
      return another_follows(entry.id.index);
    }
    if (auto taken = census_.take(entry); !taken) {
      return damaged_from(entry.id.index, taken.error().what);
    }
    ++expected_;
    return each_ ? each_(entry) : Result<void>();
  }

  Result<void> finish(Index durable_applied) {
    const auto& state = state_;
    auto& out = recovered_;
    const auto last = out.entries == 0 ? state.purged : census_.last();
    if (last != state.last) {
      return damaged_from(
          std::min(expected_, state.last.index + 1),
          "the log ends with " + to_string(last) + " and must end with " + to_string(state.last));
    }
    if (!has_identity_) {
      return damaged("the identity is missing");
    }
    if (out.identity.instance != state.instance) {
      return damaged("the identity is that of another instance");
    }
    if (out.bindings.size() != state.bindings) {
      return damaged("there are " + std::to_string(out.bindings.size()) + " peer bindings and must be " +
                     std::to_string(state.bindings));
    }
    if (last.index < durable_applied) {
      return damaged_from(expected_, "the log ends with index " + to_string(last.index) +
                                         ", but the state machine has applied index " +
                                         to_string(durable_applied));
    }
    out.vote = state.vote;
    out.purged = state.purged;
    out.last = state.last;
    return {};
  }

  const LogState& state_;
  Recovered& recovered_;
  const OldEntries& each_;
  EntryCensus census_{recovered_};
  Index expected_;
  bool has_identity_ = false;
};

Result<LogState> read_state(rocksdb::DB& db) {
  std::string value;
  const auto status = db.Get({}, rocksdb::Slice(kStateKey.data(), kStateKey.size()), &value);
  if (!status.ok()) {
    return tl::unexpected(to_open_error(status, kRecovering, "the log's state"));
  }
  const auto state = decode_state(value);
  if (!state) {
    return damaged("the log's state is damaged: " + state.error().what);
  }
  return *state;
}

Result<Recovered> read_as_it_is(rocksdb::Env& env, const LogStoreOptions& options, const LogMarker& marker,
                                const OldEntries& each) {
  const auto db = OldDatabase::open(env, options.dir, marker.format);
  if (!db) {
    return tl::unexpected(db.error());
  }
  std::uint64_t oldest = 0;
  if (!(*db)->GetIntProperty(rocksdb::DB::Properties::kMinLogNumberToKeep, &oldest)) {
    return damaged("RocksDB does not say which of its write-ahead logs matter");
  }
  WalScan scan;
  if (auto status = scan_wals(env, options.dir, oldest, marker, scan); !status.ok()) {
    return tl::unexpected(to_error(status, kRecovering, "scanning the write-ahead log"));
  }
  const auto state = read_state(**db);
  if (scan.damage) {
    const auto& good = scan.last_state ? scan.last_state : state ? std::optional(*state) : std::nullopt;
    const auto cause =
        scan.damage->file + " at offset " + std::to_string(scan.damage->offset) + ": " + scan.damage->why;
    return good ? damaged_from(good->last.index + 1, cause) : damaged("log damaged: " + cause);
  }
  if (!state) {
    return tl::unexpected(state.error());
  }
  if (state->instance != marker.instance) {
    return damaged("the log is that of another instance than its marker file");
  }
  // RocksDB must have read just as far as the scan, or one of the two is wrong about where the log ends.
  if (scan.last_state && *scan.last_state != *state) {
    return damaged_from(std::min(scan.last_state->last.index, state->last.index) + 1,
                        "RocksDB reads its write-ahead log only up to serial " +
                            std::to_string(state->serial) + ", the scan up to " +
                            std::to_string(scan.last_state->serial));
  }
  // Behind an installed snapshot the log may rightly be shorter than what is applied.
  const auto durable_applied = options.installed == LogId{} ? options.durable_applied : Index();
  Recovered recovered;
  recovered.torn_bytes = scan.torn_bytes;
  if (auto read = Reader(*state, recovered, each).read(*db, durable_applied); !read) {
    return tl::unexpected(read.error());
  }
  return recovered;
}

}  // namespace

Result<Recovered> read_old_log(const LogStoreOptions& options, const LogMarker& marker,
                               const OldEntries& each) {
  const auto env = with_wals_as_written(env_or_real(options.env));
  const auto without_tail = with_torn_tail_hidden(*env, options.dir);
  return read_as_it_is(without_tail ? *without_tail : *env, options, marker, each);
}

}  // namespace kiwi::storage
