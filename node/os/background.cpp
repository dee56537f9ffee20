#include "node/os/background.hpp"

#include <pthread.h>
#include <signal.h>

#include <thread>

#include "embedding/os/process.hpp"
#include "storage/fs/real_env.hpp"

namespace kiwi {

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
