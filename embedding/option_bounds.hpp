#pragma once

// The range of each number in NodeOptions: the one table for check_options() and for kiwi-node's flags.

#include <cstdint>

#include "kiwi/node_options.hpp"

namespace kiwi {

template <class Number>
struct OptionBounds {
  Number NodeOptions::*member;
  const char* name;
  const char* flag;  // null: kiwi-node finds the value itself
  Number least;
  Number most;
};

/// Calls `visit` with each OptionBounds.
template <class Visit>
void for_each_bounded_option(Visit visit) {
  const auto row = [&]<class Number>(Number NodeOptions::*member, const char* name, const char* flag,
                                     std::uint64_t least, std::uint64_t most = 1ull << 50) {
    visit(OptionBounds<Number>{member, name, flag, static_cast<Number>(least), static_cast<Number>(most)});
  };
  using O = NodeOptions;
  row(&O::max_clients, "max_clients", "--max-clients", 1, 1'000'000);
  row(&O::max_in_flight_bytes, "max_in_flight_bytes", "--max-in-flight", 64 << 10, 16 << 20);
  row(&O::client_query_buffer_bytes, "client_query_buffer_bytes", "--client-query-buffer-limit", 64 << 10);
  row(&O::total_query_buffer_bytes, "total_query_buffer_bytes", "--total-query-buffer-limit", 64 << 10);
  row(&O::idle_timeout_s, "idle_timeout_s", "--timeout", 0, 2'147'483'647);
  row(&O::tcp_keepalive_s, "tcp_keepalive_s", "--tcp-keepalive", 0, 32'767);
  row(&O::election_timeout_ms, "election_timeout_ms", "--election-timeout-ms", 50, 60'000);
  row(&O::heartbeat_ms, "heartbeat_ms", "--heartbeat-ms", 10, 10'000);
  row(&O::request_timeout_ms, "request_timeout_ms", "--request-timeout-ms", 100, 600'000);
  row(&O::extra_follower_ms, "extra_follower_ms", "--extra-follower-ms", 0, 1'000);
  row(&O::max_feature_level, "max_feature_level", "--max-feature-level", kBaseFeatureLevel,
      kNewestFeatureLevel);
  row(&O::log_keep_bytes, "log_keep_bytes", "--log-keep", 1 << 10);
  row(&O::log_keep_entries, "log_keep_entries", "--log-keep-entries", 16, 1ull << 40);
  row(&O::log_keep_age_ms, "log_keep_age_ms", "--log-keep-age", 1'000);
  row(&O::log_laggard_bytes, "log_laggard_bytes", "--log-laggard", 1 << 10);
  row(&O::snapshot_rate_bytes, "snapshot_rate_bytes", "--snapshot-rate", 0);
  row(&O::memory_bytes, "memory_bytes", "--memory", 0);  // check_options() knows the least
  row(&O::cache_bytes, "cache_bytes", "--cache", 1 << 20, 1ull << 40);
  row(&O::max_open_files, "max_open_files", nullptr, 20, 1 << 20);
  row(&O::disk_reserve_bytes, "disk_reserve_bytes", "--disk-reserve", 0);
  row(&O::scrub_rate_bytes, "scrub_rate_bytes", "--scrub-rate", 0);
  row(&O::io_threads, "io_threads", "--io-threads", 0, 64);
  row(&O::background_nice, "background_nice", "--background-nice", 0, 10);
}

}  // namespace kiwi
