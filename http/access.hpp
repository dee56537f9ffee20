#pragma once

// Who may see keys and arguments, or take a profile.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "http/http_message.hpp"

namespace kiwi::http {

struct AccessRules {
  /// Whether the ACL lets this user run SLOWLOG GET. Empty: nobody is admitted.
  std::function<bool(const Credentials&)> permits;
  /// The Redis port wants client certificates. This port checks none, so it must not be the way around them.
  bool needs_password = false;
  /// Names of this node, beside "localhost" and IP addresses.
  std::vector<std::string> host_names = {};
};

/// Nothing: the request is admitted.
///
/// Without a password, any web page that the operator visits could point a name of its own at this port (DNS
/// rebinding), and read it as its own origin. Such a request is known by its Host header.
std::optional<Response> rejection_of(const Request& request, const AccessRules& rules);

}  // namespace kiwi::http
