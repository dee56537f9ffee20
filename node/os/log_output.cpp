#include "node/os/log_output.hpp"

#include <fcntl.h>
#include <poll.h>

#include <cerrno>

namespace kiwi {

std::size_t write_fully(int descriptor, std::string_view text) {
  std::size_t done = 0;
  while (done < text.size()) {
    const auto written = ::write(descriptor, text.data() + done, text.size() - done);
    if (written > 0) {
      done += static_cast<std::size_t>(written);
    } else if (written < 0 && (errno == EAGAIN || errno == EINTR)) {
      pollfd ready{descriptor, POLLOUT, 0};
      ::poll(&ready, 1, -1);
    } else {
      break;
    }
  }
  return done;
}

LogOutput::~LogOutput() { close_file(); }

void LogOutput::close_file() const {
  if (descriptor_ != STDOUT_FILENO)
    ::close(descriptor_);
}

std::error_code LogOutput::open(const std::string& path) {
  // O_NONBLOCK: a named pipe without a reader is an error, not a wait.
  const int opened =
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0666);
  if (opened < 0)
    return {errno, std::generic_category()};
  close_file();
  descriptor_ = opened;
  return {};
}

bool LogOutput::write(std::string_view line) {
  if (torn_ && write_fully(descriptor_, "\n") == 0)
    return false;
  const auto written = write_fully(descriptor_, line);
  torn_ = written > 0 && written < line.size();
  return written == line.size();
}

}  // namespace kiwi
