#include "http/access.hpp"

#include <arpa/inet.h>
#include <strings.h>

#include <algorithm>

namespace kiwi::http {
namespace {

/// `header`: HOST or HOST:PORT.
bool is_own_host(const std::string& header, const std::vector<std::string>& names) {
  const bool bracketed = header.starts_with('[');
  const auto host = bracketed ? header.substr(1, header.find(']') - 1) : header.substr(0, header.find(':'));
  if (in6_addr ignored{}; ::inet_pton(bracketed ? AF_INET6 : AF_INET, host.c_str(), &ignored) == 1)
    return true;
  const auto is_host = [&host](const std::string& name) {
    return ::strcasecmp(name.c_str(), host.c_str()) == 0;
  };
  return is_host("localhost") || std::ranges::any_of(names, is_host);
}

}  // namespace

std::optional<Response> rejection_of(const Request& request, const AccessRules& rules) {
  if (!request.fetch_site.empty() && request.fetch_site != "same-origin" && request.fetch_site != "none")
    return Response{403, "Other sites may not ask for this.\n"};
  if (!rules.permits)
    return Response{403, "This node has no users to check a password against.\n"};
  // Any password is right for a user who has none, so credentials prove nothing then.
  if (rules.permits({"default", ""}) ||
      (request.credentials && rules.permits({request.credentials->user, ""}))) {
    if (rules.needs_password)
      return Response{403, "This node requires client certificates. Set a password to see this here.\n"};
    if (!is_own_host(request.host, rules.host_names))
      return Response{403, "This node has no password. Set one, or open the node by its IP address.\n"};
    return std::nullopt;
  }
  if (request.credentials && rules.permits(*request.credentials))
    return std::nullopt;
  return Response{.status = 401,
                  .body = "This needs the password of a user who may run SLOWLOG GET.\n",
                  .headers = {{"WWW-Authenticate", R"(Basic realm="Kiwi", charset="UTF-8")"}}};
}

}  // namespace kiwi::http
