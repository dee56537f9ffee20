#include "server/acl/acl.hpp"

#include <utility>

#include "statemachine/commands/acl/passwords.hpp"
#include "statemachine/commands/acl/permissions.hpp"
#include "statemachine/commands/command_table.hpp"

namespace kiwi {
namespace {

std::string hash_if_set(const std::string& password) {
  return password.empty() ? "" : hash_password(password);
}

}  // namespace

Acl::Acl(const Options& options)
    : requirepass_hash_(hash_if_set(options.requirepass)),
      recovery_hash_(hash_if_set(options.recovery_password)),
      random_(options.random) {}

bool Acl::may(std::string_view user, std::string_view password, const RedisCommand& command) const {
  const auto hash = hash_password(password);
  const auto* spec = command.args.empty() ? nullptr : find_command(command);
  if (spec == nullptr || !arity_fits(*spec, command.args.size()))
    return false;
  if (accepts_for_recovery(user, hash))
    return true;
  const auto found = users()->find(user);
  try {
    Budget budget(kConnectionCheckSteps);
    return found != nullptr && accepts(*found, hash) && !check_command(*found, *spec, command, budget);
  } catch (const OverBudget&) {
    return false;
  }
}

bool Acl::is_open(const Users& users) const { return accepts(users.default_user(), {}).has_value(); }

std::optional<std::uint64_t> Acl::accepts(const User& user, std::string_view password_hash) const {
  if (!user.enabled)
    return std::nullopt;
  if (user.nopass) {
    const bool needs_requirepass = user.id == Caller::kDefaultUser && has_requirepass();
    if (needs_requirepass && !same_hash(requirepass_hash_, password_hash))
      return std::nullopt;
    return Caller::kNoPassword;
  }
  for (const auto& hash : user.password_hashes)
    if (same_hash(hash, password_hash))
      return proof_of(hash);
  return std::nullopt;
}

bool Acl::accepts_for_recovery(std::string_view user, std::string_view password_hash) const {
  return has_recovery_user() && user == kRecoveryUser && same_hash(recovery_hash_, password_hash);
}

std::shared_ptr<const Users> Acl::users() const {
  const std::lock_guard lock(mutex_);
  return users_;
}

void Acl::set_users(std::shared_ptr<const Users> users) {
  const std::lock_guard lock(mutex_);
  users_.swap(users);
  changes_.fetch_add(1, std::memory_order_release);
  if (wake_)
    wake_();
}

void Acl::on_change(std::function<void()> wake) {
  const std::lock_guard lock(mutex_);
  wake_ = std::move(wake);
}

}  // namespace kiwi
