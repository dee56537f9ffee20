#pragma once

// All users. Replicated state: the string "acl:users" of the system database, which is missing until the
// first change. It is text, with fields separated by tabs and rules by blanks; no rule contains either.
//
//   first line:        the next id
//   a line per user:   id | name | flags and #hashes | root selector | further selectors ...
//
// An id is never used twice, so the connections of a deleted user do not become those of its namesake.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "messages/client.hpp"
#include "statemachine/commands/acl/user.hpp"

namespace kiwi {

inline constexpr std::string_view kUsersKey = "acl:users";
inline constexpr std::string_view kDefaultUserName = "default";
// Constants of the format.
inline constexpr std::size_t kMaxUsers = 1024;
inline constexpr std::size_t kMaxUsersBytes = 1u << 20;  // encoded

/// Copies share the users that they have in common.
class Users {
 public:
  using Pointer = std::shared_ptr<const User>;

  /// Only the default user, who needs no password and may do everything.
  Users();

  /// These two give null if there is none.
  Pointer find(std::string_view name) const;
  const Pointer& with_id(std::uint64_t id) const;
  const User& default_user() const { return *by_id_.begin()->second; }
  const std::map<std::string_view, Pointer>& by_name() const { return by_name_; }

  /// Replaces the one with its name. A new one gets its id here.
  void put(User user);
  /// False: there is none. Requires another than the default user.
  bool erase(std::string_view name);

  std::string encode() const;
  static std::optional<Users> decode(std::string_view text);

 private:
  std::map<std::string_view, Pointer> by_name_;  // the keys are the users' own names
  std::map<std::uint64_t, Pointer> by_id_;
  std::uint64_t next_id_ = Caller::kDefaultUser + 1;
};

}  // namespace kiwi
