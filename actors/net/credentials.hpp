#pragma once

// How a node or a subcommand logs in at a Redis port.

#include <string>
#include <string_view>
#include <vector>

namespace kiwi {

struct Credentials {
  std::string user;  // empty: the default user
  std::string password;

  /// Then no AUTH is sent.
  bool empty() const { return user.empty() && password.empty(); }
  std::vector<std::string> auth_command() const {
    return user.empty() ? std::vector<std::string>{"AUTH", password}
                        : std::vector<std::string>{"AUTH", user, password};
  }
};

/// A node that has no password, or knows no AUTH, answers AUTH with ERR and serves all the same. Such an
/// error may quote the password, so it is never shown. `error` is without its '-'.
inline bool needs_no_auth(std::string_view error) { return error.starts_with("ERR "); }

/// The credentials are missing, wrong or not enough: asking again does not help.
inline bool denies_access(std::string_view error) {
  return error.starts_with("NOAUTH") || error.starts_with("WRONGPASS") || error.starts_with("NOPERM");
}

/// A command as a client sends it.
inline std::string resp_command(const std::vector<std::string>& words) {
  std::string bytes = '*' + std::to_string(words.size()) + "\r\n";
  for (const auto& word : words) bytes += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  return bytes;
}

}  // namespace kiwi
