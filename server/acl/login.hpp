#pragma once

// Who one connection is.
//
// As in Redis, a connection stays authenticated when its password is removed or its user is disabled. But the
// node's copy of the users may have been out of date when it let the connection in. So a login is
// *provisional* until the state machine has accepted a linearizable request with its proof (Caller::proof),
// and until then it ends as soon as its credentials no longer hold.

#include <cstdint>
#include <string>
#include <string_view>

#include "server/acl/acl.hpp"

namespace kiwi {

class Login {
 public:
  /// `name` is kept equal to the user's name. Both must outlive it.
  Login(const Acl& acl, std::string& name);

  /// As a new connection: the default user if that needs no password, else not authenticated.
  void reset();
  /// False: nothing has changed.
  bool authenticate(std::string_view user, std::string_view password);
  /// Takes in what has changed in the node's copy of the users.
  void follow_users() {
    if (seen_changes_ != acl_.changes())
      review();
  }

  /// Null: it is not authenticated.
  const Users::Pointer& user() const { return user_; }
  bool unrestricted() const { return unrestricted_; }
  /// Its user was deleted: the connection must be closed.
  bool deleted() const { return deleted_; }
  const Caller& caller() const { return caller_; }

  /// Not 0: the login is provisional, and this number stands for it.
  std::uint32_t provisional() const { return caller_.proof == Caller::kConfirmed ? 0 : serial_; }
  /// A linearizable request has succeeded that was sent when provisional() gave `serial`.
  void confirm(std::uint32_t serial);

 private:
  void review();
  void begin(Users::Pointer user, Caller caller, std::string password_hash);
  void end();

  const Acl& acl_;
  std::string& name_;
  Users::Pointer user_;
  Caller caller_;
  std::string password_hash_;  // empty: none was given
  std::uint64_t seen_changes_ = 0;
  std::uint32_t serial_ = 0;
  bool unrestricted_ = false;
  bool deleted_ = false;
  bool lost_other_user_ = false;  // so it does not become the default user, who may have more rights
};

}  // namespace kiwi
