#pragma once

// The command line, the environment and the config file of kiwi-node.

#include <cstdint>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "messages/feature_level.hpp"
#include "messages/ids.hpp"
#include "messages/membership.hpp"
#include "messages/parse_address.hpp"

namespace kiwi {

struct NodeOptions {
  NodeId id;  // 0: not given
  std::string dir;
  std::optional<NodeAddress> address;
  std::vector<Member> initial_cluster;
  std::string cluster_token;
  // What earlier versions made of the same settings, where that differs: their directories still start.
  NodeId former_id;
  std::optional<std::string> former_cluster_token;
  bool dir_is_former = false;  // `dir` is such a reading, because that directory exists
  std::string config;          // the config file; empty: none
  std::string bind;            // empty: the host of the address
  std::string log_level = "info";
  std::string log_file;  // empty: standard output
  std::uint32_t max_clients = 10'000;
  std::uint64_t max_in_flight_bytes = 8u << 20;  // docs/guarantees.md
  std::uint64_t client_query_buffer_bytes = 256u << 20;
  std::uint64_t total_query_buffer_bytes = 1u << 30;
  std::uint32_t idle_timeout_s = 0;  // 0: none
  std::uint32_t tcp_keepalive_s = 300;
  std::string cluster_enabled = "yes";  // or "no"
  std::string sentinel_master_name = "mymaster";
  std::uint32_t tick_ms = 50;
  std::uint32_t election_timeout_ms = 500;  // drawn from this to twice this
  std::uint32_t heartbeat_ms = 100;
  std::uint32_t extra_follower_ms = 10;
  std::uint16_t max_feature_level = kNewestFeatureLevel;
  std::uint32_t request_timeout_ms = 5000;
  std::uint32_t worker_threads = 1;
  std::uint32_t background_nice = 10;      // background.hpp
  std::string follower_mode = "redirect";  // or "forward"
  std::string read_mode = "quorum";        // or "lease" (docs/guarantees.md)
  std::uint64_t cache_bytes = 0;           // 0: by the memory there is (memory_limit.hpp)
  // Compaction and snapshots (docs/architecture.md).
  std::uint64_t log_keep_bytes = 64ull << 20;
  std::uint64_t log_keep_entries = 1'000'000;
  std::uint64_t log_keep_age_ms = 7ull * 24 * 3600 * 1000;
  std::uint64_t log_laggard_bytes = 128ull << 20;
  std::uint64_t disk_reserve_bytes = 512ull << 20;  // docs/architecture.md, full disks; 0: none
  std::uint64_t scrub_rate_bytes = 0;               // a second, of each database; 0: none
  /// A second, to all followers together; 0: no limit. Without one, writes beside a transfer had 2.7 times
  /// the P99 of before on two cores; with it less than twice (bench/catch_up.py).
  std::uint64_t snapshot_rate_bytes = 32u << 20;
};

/// What to print and with which exit code: kExitUsage for errors, 0 for --help and --version.
struct Usage {
  std::string text;
  int exit_code = 0;
};

/// `arguments` override the KIWI_* variables of the environment, and those the config file.
tl::expected<NodeOptions, Usage> parse_options(const std::vector<std::string>& arguments);

/// "1=HOST:PORT@PORT,2=...", with or without blanks between the parts.
tl::expected<std::vector<Member>, std::string> parse_cluster(const std::string& text);

}  // namespace kiwi
