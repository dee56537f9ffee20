#pragma once

// Connects the HTTP port (http/) to a node's actors, users and certificate.

#include <memory>
#include <mutex>
#include <string>
#include <tl/expected.hpp>

#include "actors/lifecycle/node_actor.hpp"
#include "actors/net/peer_socket.hpp"
#include "http/endpoints.hpp"
#include "http/http_server.hpp"
#include "kiwi/node_options.hpp"

namespace kiwi {

/// Any thread may call any member.
class HttpPort {
 public:
  /// `options` are checked, and have an HTTP address.
  HttpPort(caf::actor_system& system, const NodeOptions& options, const NodeStart& start);

  /// Does nothing after close(). An error says why the port cannot be opened.
  tl::expected<void, std::string> open(const NodeActor& node);
  /// Reads the certificate's files again. An error is logged, and changes nothing.
  tl::expected<void, std::string> reload_certificate();
  /// Must be called before the actor_system ends. Waits for the request that is being answered.
  void close();

 private:
  tl::expected<void, std::string> serve(const NodeActor& node);

  caf::actor_system& system_;
  const NodeOptions options_;
  std::string version_;
  http::Sources sources_;
  http::AccessRules access_;
  std::mutex mutex_;  // of what follows
  bool closed_ = false;
  ListeningSocket listening_;
  std::unique_ptr<http::HttpServer> server_;
};

}  // namespace kiwi
