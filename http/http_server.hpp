#pragma once

// libmicrohttpd in an event loop on one thread of its own. A connection costs a fixed buffer and no thread,
// and a new one displaces the least recently used, so idle and slow clients cannot keep others out. Request
// bodies are never read.

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tl/expected.hpp>
#include <vector>

#include "http/http_message.hpp"

namespace kiwi::http {

/// PEM text.
struct Certificate {
  std::string chain;
  std::string key;
  friend bool operator==(const Certificate&, const Certificate&) = default;
};

class HttpServer {
 public:
  static constexpr std::size_t kMaxConnections = 32;
  static constexpr std::size_t kMaxRequestBytes = 32 << 10;
  static constexpr unsigned kIdleSeconds = 30;

  /// Runs on the server's thread, so every client waits for it.
  using Handler = std::function<Outcome(const Request&)>;

  /// `listening`: non-blocking sockets that outlive the server. With a certificate it speaks HTTPS only.
  static tl::expected<std::unique_ptr<HttpServer>, std::string> start(
      std::vector<int> listening, const std::optional<Certificate>& certificate, Handler handler);
  /// Closes every connection. The handler does not run afterwards.
  ~HttpServer();

  /// Any thread. A change closes every connection; after an error the old certificate stays in use.
  tl::expected<void, std::string> replace_certificate(const Certificate& certificate);

 private:
  class Loop;
  explicit HttpServer(std::unique_ptr<Loop> loop);
  std::unique_ptr<Loop> loop_;
};

}  // namespace kiwi::http
