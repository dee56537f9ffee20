#pragma once

// What the caller of one entry or query may do, by the replicated users alone.

#include <memory>
#include <optional>

#include "statemachine/commands/acl/permissions.hpp"
#include "statemachine/commands/acl/users.hpp"

namespace kiwi {

class Transaction;

class Access {
 public:
  /// `users` must outlive it.
  Access(const Users& users, const Caller& caller);

  /// False: the user is gone, or did not get in by what are its credentials now. Nothing may run.
  bool authenticated() const { return authenticated_; }
  /// Null: everything is permitted.
  const User* restricted_user() const { return suspended_ ? nullptr : restricted_; }

  /// For the next command of an EXEC, whose own request names `caller`.
  void begin_queued(const Caller& caller);
  /// The error of a command that is denied. Requires restricted_user().
  std::optional<Reply> deny(Transaction& tx, const CommandSpec& spec, const RedisCommand& command);
  /// The last one.
  const std::optional<Denial>& denial() const { return denial_; }

  const Users& users() const { return *users_; }
  /// They bind from the next command on.
  void change_users(std::shared_ptr<const Users> users);
  /// Null: they are as before. They count unless the whole entry is undone.
  const std::shared_ptr<const Users>& changed_users() const { return changed_; }

 private:
  /// Null: there is none.
  const User* find_user();

  const Users* users_;
  std::uint64_t id_;
  const User* restricted_ = nullptr;
  bool authenticated_ = true;
  bool suspended_ = false;
  Denial::Context context_ = Denial::Context::toplevel;
  std::optional<Denial> denial_;
  std::shared_ptr<const Users> changed_;
};

/// The user of a transaction, or null if it may do everything.
const User* restricted_user_of(const Transaction& tx);

/// A script can hide a denial, and the connection needs it for ACL LOG. So it travels with the reply, in a
/// push: no command gives one.
Reply with_denial(Reply reply, const Denial& denial);
inline bool has_denial(const Reply& reply) { return reply.type == Reply::Type::push; }
/// Leaves the reply itself. Requires has_denial().
Denial take_denial(Reply& reply);

}  // namespace kiwi
