#include "storage/db/open_database.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "storage/db/torn_manifest.hpp"
#include "storage/db/wal_file.hpp"
#include "storage/fs/durable_dir.hpp"
#include "storage/fs/storage_status.hpp"

namespace kiwi::storage {

rocksdb::Status open_or_cut_manifest(const rocksdb::Options& o, const std::string& dir, rocksdb::DB** db) {
  auto status = rocksdb::DB::Open(o, dir, db);
  TornManifest torn;
  if (!status.IsCorruption())
    return status;
  // An I/O error from here on leaves it open whether this is corruption at all.
  const auto is_io_error = [](const rocksdb::Status& s) {
    return !s.ok() && !s.IsPathNotFound() && (s.IsIOError() || kind_of(s) == StorageKind::io);
  };
  if (auto read = find_torn_manifest(*o.env, dir, torn); is_io_error(read))
    return read;
  if (!torn.found)
    return status;
  if (auto cut = write_file_durably(*o.env, dir, torn.name, torn.good); !cut.ok())
    return cut;
  // That opening may have replaced the MANIFEST; the next one goes on from there.
  if (auto again = rocksdb::DB::Open(o, dir, db); again.ok() || is_io_error(again))
    return again;
  if (auto restored = write_file_durably(*o.env, dir, torn.name, torn.original); !restored.ok())
    return restored;
  return status;
}

rocksdb::Status cut_torn_wal(rocksdb::Env& env, const std::string& dir) {
  std::vector<std::string> names;
  if (auto listed = env.GetChildren(dir, &names); !listed.ok())
    return listed;
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log"); });
  std::ranges::sort(names, std::greater(),
                    [](const std::string& name) { return std::pair(name.size(), name); });
  bool is_newest = true;  // no later file holds a record
  for (const auto& name : names) {
    const auto path = std::string(dir).append("/").append(name);
    std::string bytes;
    if (auto read = rocksdb::ReadFileToString(&env, path, &bytes); !read.ok())
      return read;
    const WalFile file(bytes);
    std::uint64_t end = 0;
    std::string why;
    while (const auto record = file.record_at(end, why)) end = record->end;
    if (!why.empty() && file.any_record_behind(skip_block_filler(end) + 1))
      return rocksdb::Status::Corruption(path + " at offset " + std::to_string(end), why);
    // Whether an older file is still needed is known to RocksDB alone.
    if (!why.empty() && is_newest)
      if (auto cut = write_file_durably(env, dir, name, bytes.substr(0, end)); !cut.ok())
        return cut;
    is_newest = is_newest && end == 0;
  }
  return rocksdb::Status::OK();
}

}  // namespace kiwi::storage
