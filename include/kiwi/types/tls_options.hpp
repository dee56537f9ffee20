#pragma once

// How a node uses TLS (docs/security.md). Files are PEM.

#include <array>
#include <cstdint>
#include <string>

namespace kiwi {

/// Whether a client of the Redis port must show a certificate. One that is shown must be valid, unless `no`.
enum class TlsAuthClients : std::uint8_t { no, optional, yes };
inline constexpr std::array kTlsAuthClientsNames{"no", "optional", "yes"};

/// TLS between peers. Nodes of neighbouring values work together.
enum class TlsCluster : std::uint8_t {
  no,
  accept,  // connects without TLS, accepts both
  prefer,  // connects with TLS, accepts both
  yes,     // TLS only
};
inline constexpr std::array kTlsClusterNames{"no", "accept", "prefer", "yes"};

struct TlsOptions {
  /// The node's certificate, then any intermediate ones. Empty: no TLS. Else the Redis port speaks TLS only.
  std::string cert_file;
  /// Its private key, not encrypted.
  std::string key_file;
  /// The CAs of clients.
  std::string ca_cert_file;
  TlsAuthClients auth_clients = TlsAuthClients::yes;
  TlsCluster cluster = TlsCluster::no;
  /// The CAs of peers. Empty: ca_cert_file, so that any client's certificate is good for a peer.
  std::string cluster_ca_cert_file;
};

}  // namespace kiwi
