#include "storage/snapshot/in_place.hpp"

#include <algorithm>
#include <cstdint>

#include "storage/snapshot/snapshot_files.hpp"

namespace kiwi::storage {
namespace {

constexpr std::uint64_t kCopyBytes = 1U << 20;

Result<void> link_or_copy(SnapshotFiles& files, const std::string& from, const std::string& to,
                          std::uint64_t bytes) {
  if (files.link(from, to)) {
    return {};
  }
  for (std::uint64_t at = 0; at < bytes; at += kCopyBytes) {
    const auto part = files.read(from, at, std::min(kCopyBytes, bytes - at));
    if (!part) {
      return tl::unexpected(part.error());
    }
    if (auto appended = files.append(to, *part); !appended) {
      return appended;
    }
  }
  return files.sync_file(to);
}

std::string path_in(const std::string& folder, const std::string& name) { return folder + "/" + name; }

}  // namespace

Result<void> replace_files(rocksdb::Env& env, const std::string& data, const std::string& from) {
  const auto files = snapshot_files(&env);
  if (auto made = files->make_folder(data); !made) {
    return made;
  }
  const auto old_names = files->list(data);
  const auto new_names = files->list(from);
  if (!old_names || !new_names) {
    return tl::unexpected(old_names ? new_names.error() : old_names.error());
  }
  for (const auto& [name, bytes] : old_names->files) {
    if (auto removed = files->remove(path_in(data, name)); !removed) {
      return removed;
    }
  }
  for (const auto& [name, bytes] : new_names->files) {
    if (auto copied = link_or_copy(*files, path_in(from, name), path_in(data, name), bytes); !copied) {
      return copied;
    }
  }
  return files->sync_folder(data);
}

Result<void> move_files(rocksdb::Env& env, const std::string& data, const std::string& to) {
  const auto files = snapshot_files(&env);
  auto names = files->list(data);
  if (!names) {
    return tl::unexpected(names.error());
  }
  auto done = files->make_folder(to);
  // First: SST files without CURRENT count as corruption, so the next start moves what a crash left.
  if (done && names->files.erase("CURRENT") > 0) {
    done = files->rename(path_in(data, "CURRENT"), path_in(to, "CURRENT")).and_then([&] {
      return files->sync_folder(data);
    });
  }
  for (const auto& [name, bytes] : names->files) {
    if (done) {
      done = files->rename(path_in(data, name), path_in(to, name));
    }
  }
  return done.and_then([&] { return files->sync_folder(to); }).and_then([&] {
    return files->sync_folder(data);
  });
}

}  // namespace kiwi::storage
