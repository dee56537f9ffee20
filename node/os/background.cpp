#include "node/os/background.hpp"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <thread>
#include <tuple>

#include "storage/fs/real_env.hpp"

namespace kiwi {

void lower_own_priority(std::uint32_t nice) {
  std::ignore = ::nice(static_cast<int>(nice));  // on Linux of one thread, not of the process
}

void start_merge_threads(std::uint32_t nice) {
  // They inherit it. RocksDB's own way knows only nice 19, with which merges would hardly run on a busy
  // machine.
  std::thread([nice] {
    sigset_t all;  // signals are for the main thread
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    lower_own_priority(nice);
    storage::start_merge_pool();
  }).join();
}

}  // namespace kiwi
