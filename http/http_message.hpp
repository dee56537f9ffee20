#pragma once

// As much of a request and a response as the endpoints need.

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace kiwi::http {

struct Credentials {
  std::string user;
  std::string password;
};

/// A GET or HEAD. An absent header is empty.
struct Request {
  std::string path;
  std::map<std::string, std::string> query = {};
  std::string host = {};
  std::string fetch_site = {};                  // Sec-Fetch-Site
  std::optional<Credentials> credentials = {};  // of Basic authentication
};

struct Response {
  unsigned status = 200;
  std::string body;
  std::string content_type = "text/plain; charset=utf-8";
  std::vector<std::pair<std::string, std::string>> headers = {};
};

/// A response that is made later; other clients are served meanwhile. `finish` is called early when the
/// server stops, and not at all if the client is gone.
struct DelayedResponse {
  std::chrono::milliseconds delay;
  std::function<Response()> finish;
};

using Outcome = std::variant<Response, DelayedResponse>;

}  // namespace kiwi::http
