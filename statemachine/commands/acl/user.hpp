#pragma once

// One user of Redis 7's ACL, and how it is written as rules.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kiwi {

struct KeyPattern {
  static constexpr std::uint8_t kRead = 1;
  static constexpr std::uint8_t kWrite = 2;
  static constexpr std::uint8_t kReadWrite = kRead | kWrite;
  std::string glob;
  std::uint8_t rights = kReadWrite;
  friend bool operator==(const KeyPattern&, const KeyPattern&) = default;
};

/// Kept by name, so that the stored users do not depend on which commands a version has.
struct CommandRule {
  bool allows = true;
  std::string name;           // lower case: "get", "client", or a category, "@read"
  std::string argument = {};  // lower case: a subcommand, or else a first argument; empty: any
  friend bool operator==(const CommandRule&, const CommandRule&) = default;
};

/// Permits a command only together with all its keys and channels.
struct Selector {
  bool all_keys = false;
  bool all_channels = false;
  bool all_commands = false;  // for commands that no rule matches
  std::vector<KeyPattern> keys = {};
  std::vector<std::string> channels = {};
  std::vector<CommandRule> commands = {};  // the last that matches decides
  friend bool operator==(const Selector&, const Selector&) = default;
};

struct User {
  std::uint64_t id = 0;  // Caller::user; 0: it is not stored yet
  std::string name = {};
  bool enabled = false;
  bool nopass = false;
  std::optional<bool> sanitizes_payload = {};  // only shown: RESTORE always validates
  std::vector<std::string> password_hashes = {};
  std::vector<Selector> selectors = {Selector{}};  // the first is the root selector
  friend bool operator==(const User&, const User&) = default;

  bool unrestricted() const {
    const auto& root = selectors.front();
    return root.all_keys && root.all_channels && root.all_commands && root.commands.empty();
  }
};

/// Enabled, without a password, and permitted everything.
User unrestricted_user(std::uint64_t id, std::string_view name);

// These give rules, separated by blanks.
std::string describe_flags(const User& user);
/// The flags and the passwords.
std::string describe_credentials(const User& user);
std::string describe_keys(const Selector& selector);
std::string describe_channels(const Selector& selector);
std::string describe_commands(const Selector& selector);
std::string describe(const Selector& selector);
/// All rules that make this user of a new one.
std::string describe(const User& user);

}  // namespace kiwi
