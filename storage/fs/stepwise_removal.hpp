#pragma once

// Large files that leave a disk in steps.
//
// Where a file system tells its disk of freed blocks at once (mount option `discard`), to remove some files
// of 30 MiB, as RocksDB does after each merge, is a heap of such requests that holds up everybody's syncs for
// 20 to 80 ms. In steps, with pauses, others get their turn in between.

#include <rocksdb/file_system.h>

#include <cstdint>
#include <functional>
#include <memory>

namespace kiwi::storage {

/// One step, and the pause between two: 80 MiB/s, more than a node writes in the long run.
inline constexpr std::uint64_t kRemovalStepBytes = 4u << 20;
inline constexpr std::uint32_t kRemovalPauseMs = 50;
/// Files that wait, each with a descriptor, and their bytes, which are not free meanwhile. More goes at once.
inline constexpr std::size_t kRemovalsWaiting = 32;
inline constexpr std::uint64_t kRemovalBytesWaiting = 256u << 20;

/// Runs a job after a pause, on a thread that may wait for the disk. Any thread may call it.
using RunLater = std::function<void(std::function<void()> job)>;

/// Forwards everything to `base`, whose paths must be those of the operating system. A removed file's name is
/// gone when DeleteFile() returns, as always. If it has more than a step, no other name (hard link), and is
/// not a special file, it is then cut shorter by `later`, step by step. So who reads a removed file by its
/// handle sees it getting shorter. What is left when the process ends goes with it.
std::shared_ptr<rocksdb::FileSystem> removing_in_steps(std::shared_ptr<rocksdb::FileSystem> base,
                                                       RunLater later,
                                                       std::uint64_t step_bytes = kRemovalStepBytes);

}  // namespace kiwi::storage
