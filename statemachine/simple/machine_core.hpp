#pragma once

// What a simple machine owns together with its background write and its snapshot builder, which run on other
// threads and may outlive it.

#include <mutex>
#include <optional>
#include <string>

#include "statemachine/simple/replicated_state.hpp"

namespace kiwi::simple {

struct MachineCore {
  MachineCore(MachineDefinition of, rocksdb::Env& on, std::string in)
      : definition(std::move(of)), env(on), dir(std::move(in)) {}

  /// Saves the state into memory. Commands and queries wait meanwhile.
  Result<SavedState> save() {
    const std::lock_guard lock(mutex);
    return failure ? tl::unexpected(*failure) : state.save();
  }

  /// Makes `saved` the file in `dir`, unless that is more recent. On any thread.
  Result<void> store(const SavedState& saved) {
    const std::lock_guard file_lock(file_mutex);
    std::unique_lock lock(mutex);
    if (failure)
      return tl::unexpected(*failure);
    // An install or a flush may have overtaken a background write.
    if (saved.meta.last_log_id.index < stored.meta.last_log_id.index)
      return {};
    lock.unlock();
    auto written = write_snapshot_file(env, dir, saved);
    lock.lock();
    if (!written)
      return tl::unexpected(failure.emplace(written.error()));
    stored = std::move(*written);
    return {};
  }

  const MachineDefinition definition;
  rocksdb::Env& env;
  const std::string dir;

  /// Held while the file in `dir` is replaced. Taken before `mutex`.
  std::mutex file_mutex;
  /// Guards what follows, and is never held during IO.
  std::mutex mutex;
  ReplicatedState state;
  SnapshotManifest stored;  // of the file in `dir`; without files: there is none
  /// Once it is set, nothing is applied, saved or written any more.
  std::optional<StorageError> failure;
};

}  // namespace kiwi::simple
