#pragma once

// A certificate with its key and the trusted CAs, as read from PEM files at one moment, and the TLS streams
// that use them: TLS 1.2 or later, without renegotiation. Sessions are never resumed, so every connection is
// verified against the CAs of its own context.

#include <cstdint>
#include <memory>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "actors/net/stream.hpp"
#include "kiwi/types/tls_options.hpp"

struct ssl_ctx_st;

namespace kiwi {

struct PemFile {
  std::string flag;  // what an error calls it
  std::string path;  // empty: not given
};

/// Immutable, and cheap to copy; any thread may use it. Its streams may outlive it.
class TlsContext {
 public:
  /// `cert` and `key` are both given or both not. Any certificate in `cas` is trusted, also one that is not
  /// a root; if none of them is given, the system's CAs are. An error names the flag, the file and the cause.
  static tl::expected<TlsContext, std::string> load(const PemFile& cert, const PemFile& key,
                                                    const std::vector<PemFile>& cas);

  NetStream accept(TlsAuthClients auth) const;
  /// The server's certificate must be of a trusted CA, and name `host` unless that is empty.
  NetStream connect(const std::string& host) const;

  /// Why a side with the same CAs would reject the own certificate, as a client's or as a server's. Empty:
  /// it would not. Both require a certificate.
  std::string own_certificate_problem() const;
  /// Unix seconds.
  std::uint64_t expiry_time_s() const;

 private:
  std::shared_ptr<ssl_ctx_st> context_;
};

}  // namespace kiwi
