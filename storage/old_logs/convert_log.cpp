#include "storage/old_logs/convert_log.hpp"

#include <rocksdb/env.h>

#include <string>
#include <utility>
#include <vector>

#include "storage/db/wal_file.hpp"
#include "storage/fs/durable_dir.hpp"
#include "storage/fs/real_env.hpp"
#include "storage/fs/storage_status.hpp"
#include "storage/log/log_format.hpp"
#include "storage/log/segments/segment_files.hpp"
#include "storage/log/segments/segment_log.hpp"
#include "storage/log/segments/segment_recovery.hpp"
#include "storage/old_logs/old_log.hpp"

namespace kiwi::storage {
namespace {

constexpr Doing kConverting{StorageSubject::log, StorageVerb::write, StorageOutcome::not_written};
constexpr const char* kCurrent = "CURRENT";
constexpr std::uint64_t kGroupBytes = 1u << 20;

bool is_of_database(const std::string& name) {
  return name == "IDENTITY" || name == "LOCK" || name == "SPARE" || name.starts_with("LOG") ||
         name.starts_with("MANIFEST-") || name.starts_with("OPTIONS-") || name.ends_with(".sst") ||
         name.ends_with(".dbtmp") || number_of_wal(name).has_value();
}

Result<void> remove_segments(rocksdb::Env& env, const std::string& dir) {
  std::vector<std::uint64_t> numbers;
  auto status = list_segments(env, dir, numbers);
  for (const auto number : numbers) {
    if (status.ok()) {
      status = env.DeleteFile(dir + "/" + name_of_segment(number));
    }
  }
  return status.ok() ? Result<void>() : tl::unexpected(to_error(status, kConverting, dir));
}

/// Writes entries in groups, as they come.
class Writer {
 public:
  explicit Writer(LogStore& log) : log_(log) {}
  Result<void> take(const Entry& entry) {
    auto& kept = group_.entries.emplace_back(entry);
    kept.payload = Bytes::copy_of(entry.payload.view());
    bytes_ += weight_bytes(entry);
    return bytes_ < kGroupBytes ? Result<void>() : flush();
  }
  Result<void> flush() {
    bytes_ = 0;
    const auto written = log_.write({std::exchange(group_, {})});
    return written ? Result<void>() : tl::unexpected(written.error());
  }

 private:
  LogStore& log_;
  LogWrite group_;
  std::uint64_t bytes_ = 0;
};

/// Steps 1 to 3.
Result<Recovered> write_segments(rocksdb::Env& env, const LogStoreOptions& options, const LogMarker& old,
                                 const LogMarker& marker) {
  // Once to know what the first segment must say, and that all of it is good; then for the entries.
  auto found = read_old_log(options, old);
  if (!found) {
    return found;
  }
  {
    auto log = SegmentLog::make(options, marker, *found);
    if (!log) {
      return tl::unexpected(log.error());
    }
    Writer writer(**log);
    if (auto read = read_old_log(options, old, [&](const Entry& entry) { return writer.take(entry); });
        !read) {
      return read;
    }
    if (auto written = writer.flush(); !written) {
      return tl::unexpected(written.error());
    }
  }
  const auto now = inspect_segments(env, options, marker);
  if (!now) {
    return tl::unexpected(now.error());
  }
  if (now->state.vote != found->vote || now->state.purged != found->purged ||
      now->state.last != found->last || now->recovered.entry_bytes != found->entry_bytes) {
    return tl::unexpected(make_error(kConverting, StorageKind::corruption,
                                     options.dir + ": the old log was read twice, and was not the same"));
  }
  return found;
}

}  // namespace

Result<ConvertedLog> convert_log(const LogStoreOptions& options, const LogMarker& old) {
  auto& env = env_or_real(options.env);
  if (auto removed = remove_segments(env, options.dir); !removed) {
    return tl::unexpected(removed.error());
  }
  const LogMarker marker{kLogFormatVersion, old.instance, new_salt(env)};
  const auto found = write_segments(env, options, old, marker);
  if (!found) {
    // They may have filled the disk. What cannot be removed now is removed by the next try.
    static_cast<void>(remove_segments(env, options.dir));
    return tl::unexpected(found.error());
  }
  if (auto marked = write_marker(env, options.dir, marker); !marked) {
    return tl::unexpected(marked.error());
  }
  if (auto removed = remove_old_log(options); !removed) {
    return tl::unexpected(removed.error());
  }
  return ConvertedLog{marker, found->torn_bytes};
}

Result<void> remove_old_log(const LogStoreOptions& options) {
  auto& env = env_or_real(options.env);
  if (env.FileExists(options.dir + "/" + kCurrent).IsNotFound()) {
    return {};
  }
  // The marker may be there in memory only.
  auto status = sync_dir(env, options.dir);
  std::vector<std::string> names;
  if (status.ok()) {
    status = env.GetChildren(options.dir, &names);
  }
  for (const auto& name : names) {
    if (status.ok() && is_of_database(name)) {
      status = env.DeleteFile(options.dir + "/" + name);
    }
  }
  // As long as it is there somebody looks for the others.
  if (status.ok()) {
    status = sync_dir(env, options.dir);
  }
  if (status.ok()) {
    status = remove_file_durably(env, options.dir, kCurrent);
  }
  return status.ok() ? Result<void>() : tl::unexpected(to_error(status, kConverting, options.dir));
}

}  // namespace kiwi::storage
