#pragma once

// CPU profiles of the whole process, in the format that pprof reads, by gperftools.
//
// Its library is loaded only on request: on loading it takes over SIGPROF, which an embedding application may
// use itself. That signal restarts system calls, except for waits such as poll(), whose callers here all cope
// with an early return.

#include <chrono>
#include <string>
#include <tl/expected.hpp>

#include "http/http_message.hpp"

namespace kiwi::http {

class Profiler {
 public:
  static constexpr std::chrono::seconds kLongest{120};

  static tl::expected<Profiler, std::string> load();

  /// Answers /debug/pprof/profile?seconds=N. A process takes one profile at a time.
  Outcome profile(const Request& request) const;

 private:
  int (*start_)(const char* path) = nullptr;
  void (*stop_)() = nullptr;
};

}  // namespace kiwi::http
