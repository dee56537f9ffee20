#pragma once

// The log of kiwi-node. Whoever logs only queues the line; one thread writes, and may hang doing so.

#include <spdlog/formatter.h>
#include <spdlog/logger.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <tl/expected.hpp>

#include "node/os/log_output.hpp"
#include "node/repeat_limit.hpp"

namespace spdlog::details {
class thread_pool;
}

namespace kiwi {

/// All members may be called from any thread.
class NodeLog {
 public:
  /// Lines that wait for the writer; further ones are dropped.
  static constexpr std::size_t kQueueLines = 1024;
  /// How long an exit waits for a reader.
  static constexpr std::chrono::milliseconds kPatience{2000};

  /// Once in a process. The log is never destroyed, as its thread may never end. From here on a failed
  /// assertion and abort() drain it first. An empty `file` is standard output, and so is one that cannot be
  /// created on a full disk.
  static tl::expected<NodeLog*, std::string> start(const std::string& level, const std::string& file);

  const std::shared_ptr<spdlog::logger>& logger() const { return logger_; }
  std::uint64_t dropped() const { return dropped_; }
  std::uint64_t suppressed() const { return suppressed_; }

  /// Has the writer open the file again before its next line. If that fails, it keeps the old one.
  void reopen();
  /// Logs how many repeats were suppressed in the windows that are over, or will be within `ahead`.
  void report_suppressed(std::chrono::seconds ahead = {});
  /// Waits until the queue is written. Safe in a signal handler.
  void drain(std::chrono::milliseconds patience = kPatience) const;
  /// Drains the log, then prints one line to standard error; it gives up on either after kPatience.
  void print_error(const std::string& text) const;

 private:
  NodeLog(const std::string& level, std::string file);

  void submit(const spdlog::details::log_msg& message);
  void enqueue(const spdlog::details::log_msg& message);
  // On the writer's thread.
  void write(const spdlog::details::log_msg& message);
  void reopen_if_asked();

  void warn_not_opened(const std::error_code& error) const;

  const std::string file_;
  std::shared_ptr<spdlog::logger> logger_;
  std::shared_ptr<spdlog::details::thread_pool> writer_thread_;
  std::shared_ptr<spdlog::logger> queue_;
  std::atomic<std::size_t> pending_ = 0;  // queued or being written
  std::atomic<std::uint64_t> dropped_ = 0;
  std::atomic<std::uint64_t> suppressed_ = 0;
  std::atomic<bool> reopen_asked_ = false;

  std::mutex mutex_;  // of repeats_ and of raising pending_; never held during IO
  RepeatLimit repeats_;

  // The writer's own.
  LogOutput output_;
  std::unique_ptr<spdlog::formatter> formatter_;
  std::uint64_t dropped_reported_ = 0;
};

}  // namespace kiwi
