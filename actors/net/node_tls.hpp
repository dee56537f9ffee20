#pragma once

// The certificates of a running node, and which stream each kind of connection gets.

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <tl/expected.hpp>

#include "actors/net/stream.hpp"
#include "actors/net/tls_context.hpp"
#include "kiwi/types/tls_options.hpp"

namespace spdlog {
class logger;
}

namespace kiwi {

/// Any thread may call any member.
class NodeTls {
 public:
  /// Null: the options ask for no TLS. An error says which flag of kiwi-node is wrong, and why.
  static tl::expected<std::shared_ptr<NodeTls>, std::string> load(const TlsOptions& options,
                                                                  std::shared_ptr<spdlog::logger> log);

  /// Reads the files again, for new connections. After an error, which is logged too, nothing has changed.
  tl::expected<void, std::string> reload();

  TlsCluster cluster() const { return options_.cluster; }
  /// Of the node's certificate, in Unix seconds.
  std::uint64_t expiry_time_s() const { return current().clients.expiry_time_s(); }

  NetStream accept_client() const { return current().clients.accept(options_.auth_clients); }
  NetStream accept_peer() const { return current().peers.accept(TlsAuthClients::yes); }
  /// TCP below TlsCluster::prefer. Names are not checked: the peer protocol says who a node is.
  NetStream connect_to_peer() const;
  /// To another node's Redis port. Verified as a peer; by the system's CAs and `host` if there is no CA file.
  NetStream connect_to_redis_port(const std::string& host) const;

 private:
  struct Contexts {
    TlsContext clients;  // trusts the peers' CAs too: a joining node is a client
    TlsContext peers;
  };

  NodeTls() = default;
  tl::expected<void, std::string> read_files();
  Contexts current() const;

  TlsOptions options_;
  std::shared_ptr<spdlog::logger> log_;
  mutable std::mutex mutex_;  // of contexts_; never held during IO
  Contexts contexts_;
};

}  // namespace kiwi
