#include "node/os/standard_streams.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <future>
#include <system_error>
#include <thread>

#include "node/os/log_output.hpp"

namespace kiwi {

void prepare_standard_streams() {
  // open() gives the lowest free number. A chroot may lack /dev/null; writes to a directory fail harmlessly.
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(stream, F_GETFD) < 0 && ::open("/dev/null", O_RDWR) < 0)
      ::open("/", O_RDONLY);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
}

void block_hangup() {
  sigset_t hangup;
  sigemptyset(&hangup);
  sigaddset(&hangup, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &hangup, nullptr);
}

void print_error_within(std::chrono::milliseconds patience, const std::string& text) {
  // A thread, because O_NONBLOCK would also change the stream for the other processes that share it.
  const auto line = text + "\n";
  std::packaged_task<void()> print([line] { write_fully(STDERR_FILENO, line); });
  const auto printed = print.get_future();
  try {
    std::thread(std::move(print)).detach();
    printed.wait_for(patience);
  } catch (const std::system_error&) {  // no thread is to be had
    write_fully(STDERR_FILENO, line);
  }
}

}  // namespace kiwi
