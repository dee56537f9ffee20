// Start, signals, ordered stop. The only place that touches the machine's clock, chance and signals.

#include "node/run_node.hpp"

#include <pthread.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <chrono>
#include <csignal>
#include <ctime>
#include <future>

#include "actors/lifecycle/node_actor.hpp"
#include "actors/lifecycle/replica_network.hpp"
#include "actors/replica_errors.hpp"
#include "actors/storage_errors.hpp"
#include "messages/assert.hpp"
#include "node/node_log.hpp"
#include "node/os/background.hpp"
#include "node/os/descriptors.hpp"
#include "node/os/heap.hpp"
#include "node/os/memory_limit.hpp"
#include "node/os/process.hpp"
#include "node/os/random_number.hpp"
#include "node/os/standard_streams.hpp"
#include "statemachine/redis/redis_machine.hpp"
#include "storage/snapshot/backup_staging.hpp"

namespace kiwi {
namespace {

/// Not opened with less room on the disk. RocksDB 7.8 as Debian builds it fails an assertion when even the
/// first bytes of an opening cannot be written.
constexpr std::uint64_t kLeastFreeBytes = 1u << 20;

std::uint64_t unix_clock_ms() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(
      duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

/// Goes on while the machine is suspended, unlike CLOCK_MONOTONIC; nobody can set it (docs/guarantees.md).
std::uint64_t steady_clock_us() {
  timespec now{};
  const int done = ::clock_gettime(CLOCK_BOOTTIME, &now);
  KIWI_ASSERT(done == 0, "CLOCK_BOOTTIME is there since Linux 2.6.39");
  return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000 + static_cast<std::uint64_t>(now.tv_nsec) / 1000;
}

/// Buffers of this size, but not the same on every node: all write the same, and would empty theirs in the
/// same moment.
std::uint64_t apart(NodeId node, std::uint64_t bytes) { return bytes - node.value % 4 * (bytes / 8); }

/// A memtable. It needs room on the disk later, when writes are refused already: far less than the reserve.
std::uint64_t memtable_bytes(const NodeOptions& o) {
  constexpr std::uint64_t kMost = 32u << 20;
  return apart(o.id, o.disk_reserve_bytes == 0
                         ? kMost
                         : std::clamp<std::uint64_t>(o.disk_reserve_bytes / 8, 1u << 20, kMost));
}

/// What the state machine gathers. The more, the less often a key that changes is written to a table.
std::uint64_t unwritten_bytes(const NodeOptions& o, std::uint64_t cache_bytes) {
  return apart(o.id, std::clamp<std::uint64_t>(cache_bytes / 4, 64u << 20, 256u << 20));
}

/// The data goes to the disk once in so many times --log-keep.
constexpr std::uint64_t kFlushDistance = 4;

OpenOptions open_options(const NodeOptions& o, rocksdb::Env* env, int sst_files) {
  OpenOptions open;
  open.env = env;
  open.dir = o.dir;
  open.id = o.id;
  open.address = o.address;
  open.initial_cluster = o.initial_cluster;
  open.cluster_token = o.cluster_token;
  open.former_id = o.former_id;
  open.former_cluster_token = o.former_cluster_token;
  open.new_instance = InstanceId(random_number());
  open.least_free_bytes = kLeastFreeBytes;
  open.log_segment_bytes = memtable_bytes(o);
  const auto cached = o.cache_bytes != 0 ? o.cache_bytes : default_cache_bytes(memory_limit_bytes());
  open.make_machine =
      [env, sst_files, cached, unwritten = unwritten_bytes(o, cached), memtable = memtable_bytes(o)](
          const std::string& dir, const Membership& initial) -> Result<std::unique_ptr<StateMachine>> {
    RedisMachineOptions options;
    options.env = env;
    options.dir = dir;
    options.max_open_files = sst_files;
    options.unwritten_bytes = unwritten;
    options.write_buffer_bytes = std::min(memtable, options.write_buffer_bytes);
    options.key_memory_bytes = cached / 4;
    options.record_cache_bytes = options.block_cache_bytes = cached / 8 * 3;
    auto machine = RedisMachine::open(options, initial);
    if (!machine)
      return tl::unexpected(machine.error());
    return std::unique_ptr<StateMachine>(std::move(*machine));
  };
  return open;
}

/// Of entries that followers may still lack; older ones come from the disk, or its cache.
constexpr std::uint64_t kCachedLogBytes = 8u << 20;

ReplicaOptions replica_options(const NodeOptions& o, std::shared_ptr<spdlog::logger> log) {
  ReplicaOptions r;
  r.cluster_token = o.cluster_token;
  r.tick_ms = o.tick_ms;
  r.extra_follower_ms = o.extra_follower_ms;
  r.request_timeout_ms = o.request_timeout_ms;
  r.raft.formats = o.max_feature_level;
  r.raft.seed = random_number();
  r.raft.max_cached_bytes = kCachedLogBytes;
  r.raft.heartbeat_ticks = std::max(1u, o.heartbeat_ms / o.tick_ms);
  r.raft.election_ticks_min = std::max(2u, o.election_timeout_ms / o.tick_ms);
  r.raft.election_ticks_max = 2 * r.raft.election_ticks_min;
  auto& compaction = r.raft.compaction;
  compaction.keep_bytes = o.log_keep_bytes;
  compaction.keep_entries = o.log_keep_entries;
  compaction.keep_age_ms = o.log_keep_age_ms;
  compaction.flush_distance = kFlushDistance;
  compaction.laggard_bytes = o.log_laggard_bytes;
  r.snapshot_bytes_per_second = o.snapshot_rate_bytes;
  r.scrub_bytes_per_second = o.scrub_rate_bytes;
  r.disk_reserve_bytes = o.disk_reserve_bytes;
  r.place = CorePlace::io_thread;
  r.prompt_log = true;
  r.on_background_thread = [nice = o.background_nice] { lower_own_priority(nice); };
  r.forward = o.follower_mode == "forward";
  r.master_name = o.sentinel_master_name;
  r.raft.lease = o.read_mode == "lease";
  r.unix_clock_ms = unix_clock_ms;
  r.steady_clock_us = steady_clock_us;
  r.stages = std::make_shared<StageTimes>(steady_clock_us);
  r.log = std::move(log);
  return r;
}

struct Config : caf::actor_system_config {
  Config(const NodeOptions& o, const NodeSeams& seams) {
    load<caf::io::middleman>();
    // Sharing wakes idle workers at once and does not poll.
    set("scheduler.policy", caf::atom("sharing"));
    set("scheduler.max-threads", o.worker_threads);
    // One read per readiness: a second one would mostly hear that there is nothing more.
    set("middleman.max-consecutive-reads", std::size_t{1});
    set("logger.inline-output", true);
    register_storage_errors(*this);
    register_replica_errors(*this);
    if (seams.config)
      seams.config(*this);
  }
};

int exit_code_of(const caf::error& reason, std::string& text, caf::actor_system& system) {
  if (!reason || reason == caf::exit_reason::user_shutdown)
    return 0;
  text = system.render(reason);
  if (reason == caf::sec::cannot_open_port)
    return kExitCannotListen;
  if (reason.category() == caf::atom("storage")) {
    const auto error = storage_error_of(reason, StorageSubject::log, StorageVerb::read);
    if (error.kind == StorageKind::mismatch && error.subject == StorageSubject::identity)
      return kExitBadDataDirectory;
    return error.kind == StorageKind::corruption ? kExitBadDataDirectory : kExitStorageFailure;
  }
  return kExitBug;
}

/// Requires that `signals` are blocked.
int serve(const NodeOptions& o, const NodeSeams& seams, NodeLog& node_log, sigset_t signals) {
  const auto& log = node_log.logger();
  const auto descriptors = share_descriptors(o.max_clients, *log);
  auto opened = open_replica(open_options(o, seams.env, descriptors.sst_files));
  if (!opened) {
    const auto& e = opened.error();
    log->error("event=start_failed kind={} cause=\"{}\"", to_string(e.kind), to_string(e));
    node_log.print_error("kiwi-node: cannot use data directory " + o.dir + ": " + e.cause);
    return e.kind == StorageKind::io || e.kind == StorageKind::no_space ? kExitStorageFailure
                                                                        : kExitBadDataDirectory;
  }
  if (o.dir_is_former)
    opened->notes.push_back("an earlier version took the quotes or the comment for a part of the path: " +
                            o.dir);
  // Version 0.1.0's backup, run by root, leaves this folder to root. It is empty then, and made again.
  if (const auto snapshots = o.dir + "/snapshots"; ::access(snapshots.c_str(), W_OK) != 0)
    ::rmdir(snapshots.c_str());
  if (auto cleared = storage::remove_stale_backup_staging(seams.env, o.dir); !cleared)
    log->warn("event=backup_staging_not_removed cause=\"{}\"", cleared.error().cause);
  log->info("event=opened dir={} node={} created={} term={} last={} applied={} torn_bytes={}", o.dir,
            opened->identity.node.value, opened->created, opened->restored.vote.term.value,
            to_string(opened->restored.last), to_string(opened->restored.applied), opened->torn_bytes);

  Config config(o, seams);
  caf::actor_system system(config);
  NodeStart start;
  start.bind_address = o.bind.empty() ? opened->identity.address.host : o.bind;
  if (is_wildcard(opened->identity.address.host))
    log->warn(
        "event=wildcard_address address={} help=\"nodes on other hosts cannot reach this address; give a "
        "real one with RAFT.NODE ADDRESS, and the wildcard with --bind\"",
        to_string(opened->identity.address));
  start.replica = replica_options(o, log);
  start.seed = random_number();
  if (seams.unix_clock_ms)
    start.replica.unix_clock_ms = seams.unix_clock_ms;
  if (seams.steady_clock_us)
    start.replica.steady_clock_us = seams.steady_clock_us;
  if (seams.peers)
    start.replica.make_peer = seams.peers(make_tcp_peers(system, log, start.seed));
  if (seams.replica)
    seams.replica(start.replica);
  start.epoch = random_number();
  start.redis.admission.weight = o.max_in_flight_bytes;
  start.redis.environment = make_environment(o, opened->identity, descriptors, log);
  start.redis.process = [probe = make_process_probe(), &node_log] {
    auto figures = probe();
    figures.log_lines_dropped = node_log.dropped();
    figures.log_lines_suppressed = node_log.suppressed();
    return figures;
  };
  start.redis.allocated_bytes = make_heap_probe();
  start.redis.stages = start.replica.stages;
  // Only once: a second signal would cut the shutdown short.
  start.redis.shut_down = [asked = std::make_shared<bool>()] {
    if (!std::exchange(*asked, true))
      ::kill(::getpid(), SIGTERM);
  };
  start.hands_over = true;
  start.reopen = [o, env = seams.env, descriptors,
                  address = opened->identity.address]() -> Result<OpenedReplica> {
    auto again = open_options(o, env, descriptors.sst_files);
    again.address = address;
    again.reopening = true;
    again.least_free_bytes = std::max(o.disk_reserve_bytes / 2, kLeastFreeBytes);
    return open_replica(again);
  };
  start.opened = std::move(*opened);
  std::promise<caf::error> down;
  auto ended = down.get_future();
  {
    auto node = spawn_node(system, std::move(start));
    node->attach_functor([&down](const caf::error& reason) {
      down.set_value(reason);
      ::kill(::getpid(), SIGUSR1);
    });
    TrimPace trim_pace;
    for (bool stopping = false;;) {
      constexpr timespec kLookAround{10, 0};
      const int signal = sigtimedwait(&signals, nullptr, &kLookAround);
      if (signal < 0) {
        return_unused_memory(trim_pace);
        node_log.report_suppressed();
        continue;
      }
      if (signal == SIGHUP) {
        node_log.reopen();
        log->info("event=signal signal={} action=\"{}\"", signal,
                  o.log_file.empty() ? "none" : "reopen the log file");
        continue;
      }
      if (signal == SIGUSR1) {
        if (ended.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
          break;
        continue;  // somebody else's
      }
      if (std::exchange(stopping, true)) {
        log->warn("event=signal signal={} action=\"exit at once\"", signal);
        node_log.drain(std::chrono::milliseconds(200));
        std::_Exit(128 + signal);
      }
      log->info("event=signal signal={} action=\"stop in order\"", signal);
      caf::anon_send_exit(node, caf::exit_reason::user_shutdown);
    }
  }
  // What is left to wait for is CAF's own end; a signal must be able to cut that short.
  std::signal(SIGTERM, SIG_DFL);
  std::signal(SIGINT, SIG_DFL);
  sigdelset(&signals, SIGHUP);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  std::string text;
  auto reason = ended.get();
  int code = exit_code_of(reason, text, system);
  if (code != 0)
    node_log.print_error("kiwi-node: stopped: " + text);
  node_log.report_suppressed(RepeatLimit::kWindow);
  log->info("event=stopped exit_code={}", code);
  return code;
}

}  // namespace

int run_node(const NodeOptions& o, const NodeSeams& seams) {
  // Every thread inherits this mask, so that only main hears the signals.
  sigset_t signals;
  sigemptyset(&signals);
  for (int s : {SIGTERM, SIGINT, SIGHUP, SIGUSR1}) sigaddset(&signals, s);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const auto node_log = NodeLog::start(o.log_level, o.log_file);
  if (!node_log) {
    print_error_within(NodeLog::kPatience, "kiwi-node: --log-file: " + node_log.error());
    return kExitUsage;
  }
  const int code = serve(o, seams, **node_log, signals);
  (*node_log)->drain();
  return code;
}

}  // namespace kiwi
