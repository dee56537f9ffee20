#pragma once

// Names that survive a power failure. A file's sync makes its bytes durable, not its name: creating, renaming
// and removing need a sync of the directory as well. All calls go through the Env that is given.

#include <rocksdb/env.h>

#include <string>
#include <string_view>

namespace kiwi::storage {

/// What fsck keeps in the root of a volume. It counts as nothing in any directory, and only root may open it.
inline constexpr std::string_view kLostAndFound = "lost+found";

rocksdb::Status sync_dir(rocksdb::Env& env, const std::string& dir);
/// Makes `dir` and every missing directory above it, each durably. One that exists is made durable in the
/// directory above it: it may be new. Where that one is unreadable or read-only, `dir` itself is synced.
rocksdb::Status make_dir_durably(rocksdb::Env& env, const std::string& dir);
/// Replaces or makes `dir`/`name` with exactly `bytes`: the old content or the new, whatever happens.
/// On return the new one is durable.
rocksdb::Status write_file_durably(rocksdb::Env& env, const std::string& dir, const std::string& name,
                                   const std::string& bytes);
/// Removes `dir`/`name` if it is there, durably.
rocksdb::Status remove_file_durably(rocksdb::Env& env, const std::string& dir, const std::string& name);

}  // namespace kiwi::storage
