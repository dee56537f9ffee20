#pragma once

#include <string>

namespace kiwi {

/// The port for metrics, health checks and the console (docs/monitoring.md). It has a thread of its own.
struct HttpOptions {
  /// HOST:PORT to listen on. Empty: no port.
  std::string address;
  /// Serves /debug/pprof/profile. Loads gperftools' libprofiler.so.0, which takes over SIGPROF for the
  /// process.
  bool profiling = false;
};

}  // namespace kiwi
