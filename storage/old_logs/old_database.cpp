#include "storage/old_logs/old_database.hpp"

#include <algorithm>
#include <utility>

#include "storage/db/info_log.hpp"
#include "storage/fs/storage_status.hpp"
#include "storage/old_logs/replay_order.hpp"

namespace kiwi::storage {
namespace {

constexpr Doing kOpening{StorageSubject::log, StorageVerb::open, StorageOutcome::not_written};

rocksdb::Options options_for(rocksdb::Env& env) {
  rocksdb::Options o;
  o.env = &env;
  o.info_log = std::make_shared<NoInfoLog>();
  // No mode of RocksDB tells a torn tail from damage. The scan does (wal_scan.hpp); what is left for RocksDB
  // is to stop at the first bad record.
  o.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  o.paranoid_checks = true;
  o.max_file_opening_threads = 1;
  o.max_open_files = 256;
  o.skip_stats_update_on_db_open = true;
  return o;
}

std::vector<rocksdb::ColumnFamilyDescriptor> families_of(const rocksdb::Options& options,
                                                         std::uint32_t format) {
  const rocksdb::ColumnFamilyOptions all(options);
  std::vector<rocksdb::ColumnFamilyDescriptor> families = {{rocksdb::kDefaultColumnFamilyName, all}};
  if (family_of_entries(format) != 0) {
    families.emplace_back(name_of_entries_family(format), all);
  }
  return families;
}

/// Nothing: they are those that the format has, or the MANIFEST cannot be read, which opening says better.
std::string foreign_families(const rocksdb::Options& options, const std::string& dir, std::uint32_t format) {
  std::vector<std::string> found;
  if (!rocksdb::DB::ListColumnFamilies(options, dir, &found).ok()) {
    return {};
  }
  std::vector<std::string> wanted;
  for (const auto& family : families_of(options, format)) {
    wanted.push_back(family.name);
  }
  std::sort(found.begin(), found.end());
  std::sort(wanted.begin(), wanted.end());
  if (found == wanted) {
    return {};
  }
  std::string names;
  for (const auto& name : found) {
    names += (names.empty() ? "" : ", ") + name;
  }
  return "its column families are not those of format " + std::to_string(format) + ": " + names;
}

}  // namespace

Result<OldDatabase> OldDatabase::open(rocksdb::Env& env, const std::string& dir, std::uint32_t format) {
  const auto options = options_for(env);
  if (const auto why = foreign_families(options, dir, format); !why.empty()) {
    return tl::unexpected(make_error(kOpening, StorageKind::corruption, dir + ": " + why));
  }
  OldDatabase opened;
  opened.format_ = format;
  opened.replay_order_ = std::make_unique<ReplayOrder>();
  rocksdb::DBOptions db_options(options);
  db_options.wal_filter = opened.replay_order_.get();
  rocksdb::DB* raw = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  const auto status =
      rocksdb::DB::OpenForReadOnly(db_options, dir, families_of(options, format), &handles, &raw);
  opened.db_.reset(raw);
  if (!status.ok()) {
    return tl::unexpected(to_open_error(status, kOpening, dir));
  }
  for (auto* handle : handles) {
    opened.families_.emplace_back(handle);
  }
  if (opened.entries()->GetID() != family_of_entries(format)) {
    return tl::unexpected(make_error(kOpening, StorageKind::corruption,
                                     dir + ": the column family of entries has number " +
                                         std::to_string(opened.entries()->GetID()) +
                                         ", which is not that of format " + std::to_string(format)));
  }
  return opened;
}

}  // namespace kiwi::storage
