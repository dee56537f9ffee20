#include "kiwi/node.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <thread>

#include "actors/net/node_tls.hpp"
#include "embedding/check_options.hpp"
#include "embedding/http_port.hpp"
#include "embedding/start_node.hpp"

namespace kiwi {
namespace {

/// Clients get half of the descriptors that SST files leave. The rest is for peers, the log and the
/// application.
EnvironmentHook limit_clients(const NodeOptions& o) {
  const auto log = o.serve_redis && !o.make_machine ? o.log : nullptr;
  return
      [log, sst_files = std::uint64_t{o.max_open_files}](ServerEnvironment& environment, ConfigFacts& facts) {
        facts.fit_clients = [sst_files](std::uint64_t) {
          return (std::max(open_files_limit(), sst_files + 2) - sst_files) / 2;
        };
        const auto wanted = facts.limits.max_clients;
        facts.limits.max_clients = std::min(wanted, facts.fit_clients(wanted));
        if (log && environment.redis_port != 0 && facts.limits.max_clients < wanted)
          log->warn("event=max_clients_lowered wanted={} allowed={} open_files_limit={}", wanted,
                    facts.limits.max_clients, open_files_limit());
      };
}

}  // namespace

caf::expected<Node> Node::open(caf::actor_system& system, NodeOptions options) {
  if (auto error = check_options(options, OptionNames::members); !error.empty())
    return invalid_option(std::move(error));
  NodeHooks hooks;
  hooks.environment = limit_clients(options);
  auto parts = NodeParts::start(system, std::move(options), std::move(hooks));
  if (!parts)
    return std::move(parts.error());
  return std::move(parts->node);
}

Node& Node::operator=(Node&& other) noexcept {
  if (this != &other) {
    stop();
    owner_ = std::move(other.owner_);
    api_ = std::move(other.api_);
    machine_limitations_ = std::move(other.machine_limitations_);
    tls_ = std::move(other.tls_);
    http_ = std::move(other.http_);
    ended_ = std::move(other.ended_);
    stopping_ = std::move(other.stopping_);
  }
  return *this;
}

bool Node::running() const {
  return ended_.valid() && ended_.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
}

bool Node::wait_until_ready(std::chrono::milliseconds limit) const {
  constexpr std::chrono::milliseconds kPause{5};
  limit = std::min<std::chrono::milliseconds>(limit, std::chrono::years(100));  // more overflows the clock
  const auto end = std::chrono::steady_clock::now() + limit;
  while (running()) {
    bool ready = false;
    const caf::scoped_actor self{api_->home_system()};
    self->request(api_, limit, GetStatus{})
        .receive([&](const NodeSummary& summary) { ready = summary.ready; }, [](const caf::error&) {});
    if (ready || std::chrono::steady_clock::now() >= end)
      return ready;
    std::this_thread::sleep_for(kPause);
  }
  return false;
}

caf::error Node::reload_certificates() const {
  if (!tls_)
    return caf::none;
  auto reloaded = tls_->reload();
  if (reloaded && http_)
    reloaded = http_->reload_certificate();
  return reloaded ? caf::error() : invalid_option(reloaded.error());
}

void Node::begin_stop() const {
  // Only once: the owner takes a second request as "at once", and transfers no leadership.
  if (running() && !stopping_->exchange(true))
    caf::anon_send_exit(owner_, caf::exit_reason::user_shutdown);
}

caf::error Node::stop() const {
  if (!ended_.valid())
    return caf::none;
  begin_stop();
  const auto& reason = ended_.get();
  return reason == caf::exit_reason::user_shutdown ? caf::error{} : reason;
}

}  // namespace kiwi
