#include "actors/net/node_tls.hpp"

#include <spdlog/logger.h>

#include <utility>

namespace kiwi {
namespace {

bool names_a_ca(const TlsOptions& o) { return !o.ca_cert_file.empty() || !o.cluster_ca_cert_file.empty(); }

/// Empty: the options fit together.
std::string tls_options_problem(const TlsOptions& o) {
  if (o.cert_file.empty() && o.key_file.empty()) {
    if (o.cluster != TlsCluster::no)
      return "--tls-cluster needs --tls-cert-file and --tls-key-file";
    return names_a_ca(o) ? "a CA file has no effect without --tls-cert-file and --tls-key-file" : "";
  }
  if (o.cert_file.empty() || o.key_file.empty())
    return "--tls-cert-file and --tls-key-file must be given together";
  if (!names_a_ca(o) && o.cluster != TlsCluster::no)
    return "--tls-cluster needs --tls-cluster-ca-cert-file or --tls-ca-cert-file";
  if (!names_a_ca(o) && o.auth_clients != TlsAuthClients::no)
    return "--tls-ca-cert-file is needed to verify clients, unless --tls-auth-clients is no";
  return {};
}

}  // namespace

tl::expected<std::shared_ptr<NodeTls>, std::string> NodeTls::load(const TlsOptions& options,
                                                                  std::shared_ptr<spdlog::logger> log) {
  if (auto problem = tls_options_problem(options); !problem.empty())
    return tl::unexpected(std::move(problem));
  if (options.cert_file.empty())
    return nullptr;
  std::shared_ptr<NodeTls> tls(new NodeTls);
  tls->options_ = options;
  tls->log_ = std::move(log);
  if (const auto read = tls->read_files(); !read)
    return tl::unexpected(read.error());
  if (options.cluster != TlsCluster::no &&
      (options.cluster_ca_cert_file.empty() || options.cluster_ca_cert_file == options.ca_cert_file))
    tls->log_->warn(
        "event=tls_shared_ca help=\"any client's certificate also admits to the Raft port; give the peers "
        "their own CA with --tls-cluster-ca-cert-file\"");
  return tls;
}

tl::expected<void, std::string> NodeTls::reload() {
  auto read = read_files();
  if (!read)
    log_->error("event=tls_reload_failed cause=\"{}\" help=\"the old certificates stay in use\"",
                read.error());
  return read;
}

tl::expected<void, std::string> NodeTls::read_files() {
  const PemFile cert{"--tls-cert-file", options_.cert_file};
  const PemFile key{"--tls-key-file", options_.key_file};
  const PemFile clients_ca{"--tls-ca-cert-file", options_.ca_cert_file};
  const PemFile cluster_ca{"--tls-cluster-ca-cert-file", options_.cluster_ca_cert_file};
  const auto& peers_ca = cluster_ca.path.empty() ? clients_ca : cluster_ca;
  const auto clients = TlsContext::load(cert, key, {clients_ca, cluster_ca});
  if (!clients)
    return tl::unexpected(clients.error());
  const auto peers = TlsContext::load(cert, key, {peers_ca});
  if (!peers)
    return tl::unexpected(peers.error());
  // Open links are not verified again, so after a reload this would show only when one breaks.
  if (options_.cluster != TlsCluster::no)
    if (const auto problem = peers->own_certificate_problem(); !problem.empty())
      return tl::unexpected(cert.flag + " " + cert.path + ": peers that trust " + peers_ca.path +
                            " would reject it: " + problem);
  log_->info("event=tls_loaded expiry_time={}", clients->expiry_time_s());
  const std::lock_guard lock(mutex_);
  contexts_ = {*clients, *peers};
  return {};
}

NodeTls::Contexts NodeTls::current() const {
  const std::lock_guard lock(mutex_);
  return contexts_;
}

NetStream NodeTls::connect_to_peer() const {
  return options_.cluster >= TlsCluster::prefer ? current().peers.connect({}) : NetStream();
}

NetStream NodeTls::connect_to_redis_port(const std::string& host) const {
  return current().peers.connect(names_a_ca(options_) ? std::string() : host);
}

}  // namespace kiwi
