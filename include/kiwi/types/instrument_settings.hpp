#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace kiwi {

inline constexpr std::int64_t kLongestSlowLog = 1'000'000;

/// Of SLOWLOG, LATENCY and INFO's latencystats (docs/monitoring.md). CONFIG SET changes them in a running
/// node.
struct InstrumentSettings {
  /// slowlog-log-slower-than; -1: no slow log. Ten times Redis' default, because a duration includes syncs
  /// and round trips.
  std::int64_t slowlog_slower_than_us = 100'000;
  /// Up to kLongestSlowLog.
  std::uint64_t slowlog_max_len = 128;
  /// latency-monitor-threshold; 0: no latency monitor.
  std::uint64_t latency_threshold_ms = 0;
  bool latency_tracking = true;
  /// latency-tracking-info-percentiles: up to 32, each from 0 to 100.
  std::vector<double> percentiles = {50, 99, 99.9};
};

/// Of commands at the Redis port. A leader with an endpoint also exports its part of what other nodes sample.
struct TracingSettings {
  /// URL of an OpenTelemetry collector's HTTP port. Empty: nothing is traced.
  /// Node::stop() does not wait for a lookup of its host name: that thread ends when the lookup does.
  std::string otlp_endpoint;
  /// trace-sample-rate: the share of commands, from 0 to 1.
  double sample_rate = 0.01;
};

}  // namespace kiwi
