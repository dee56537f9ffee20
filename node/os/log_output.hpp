#pragma once

#include <unistd.h>

#include <string>
#include <string_view>
#include <system_error>

namespace kiwi {

/// Writes as much of `text` as `descriptor` takes, waiting for it if need be; how many bytes that were.
std::size_t write_fully(int descriptor, std::string_view text);

/// Where log lines go: standard output until a file is opened. Not stdio, as spdlog's sinks use it: a write
/// that hangs there holds up exit(). For one thread.
class LogOutput {
 public:
  LogOutput() = default;
  LogOutput(const LogOutput&) = delete;
  LogOutput& operator=(const LogOutput&) = delete;
  ~LogOutput();

  /// Appends to `path` from now on. After an error the output is what it was.
  std::error_code open(const std::string& path);
  /// False: the line is lost, or a part of it. The next one begins on a line of its own all the same.
  bool write(std::string_view line);

 private:
  void close_file() const;

  int descriptor_ = STDOUT_FILENO;
  bool torn_ = false;
};

}  // namespace kiwi
