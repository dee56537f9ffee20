#pragma once

#include <cstdint>
#include <functional>

namespace kiwi {

/// Whether an actor that blocks on a disk gets a thread of its own, or runs on the scheduler like the others
/// (the laboratory runs all of them in one thread).
enum class SpawnMode : std::uint8_t { own_thread, scheduled };

/// Called once on each thread that few commands wait for (write-backs, snapshots, exports and readers) when
/// it begins; to lower its priority, say. Only with SpawnMode::own_thread. May be empty.
using OnBackgroundThread = std::function<void()>;

/// Where the raft actor runs. On the IO thread a command goes from its socket through the raft
/// actor to the peers' sockets without waking another thread, and what one pass of the IO loop brought is one
/// batch. The scheduler is for systems without sockets or whose IO thread must not be shared.
enum class CorePlace : std::uint8_t { scheduler, io_thread };

}  // namespace kiwi
