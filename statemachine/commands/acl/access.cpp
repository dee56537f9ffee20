#include "statemachine/commands/acl/access.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/commands/acl/passwords.hpp"
#include "statemachine/transaction/transaction.hpp"

namespace kiwi {
namespace {

bool accepts_proof(const User& user, std::uint64_t proof) {
  const auto fits = [proof](const std::string& hash) { return proof_of(hash) == proof; };
  return user.enabled && (user.nopass || std::ranges::any_of(user.password_hashes, fits));
}

}  // namespace

Access::Access(const Users& users, const Caller& caller) : users_(&users), id_(caller.user) {
  if (id_ == Caller::kNoUser)
    return;
  const auto* user = find_user();
  authenticated_ =
      user != nullptr && (caller.proof == Caller::kConfirmed || accepts_proof(*user, caller.proof));
}

const User* Access::find_user() {
  const auto* user = users_->with_id(id_).get();
  if (user == nullptr) {
    static const User kDeleted;
    restricted_ = &kDeleted;
  } else {
    restricted_ = user->unrestricted() ? nullptr : user;
  }
  return user;
}

void Access::begin_queued(const Caller& caller) {
  // With a command of the node it is a blocked client's attempt, and no transaction of that client.
  context_ = suspended_ ? Denial::Context::toplevel : Denial::Context::multi;
  suspended_ = caller.user == Caller::kNode;
}

std::optional<Reply> Access::deny(Transaction& tx, const CommandSpec& spec, const RedisCommand& command) {
  auto denial = check_command(*restricted_, spec, command, tx.budget());
  if (!denial)
    return std::nullopt;
  denial->context = tx.in_script() ? Denial::Context::lua : context_;
  return Reply::error(denial_error(denial_.emplace(std::move(*denial))));
}

void Access::change_users(std::shared_ptr<const Users> users) {
  changed_ = std::move(users);
  users_ = changed_.get();
  if (id_ != Caller::kNoUser)
    find_user();
}

const User* restricted_user_of(const Transaction& tx) {
  return tx.access() == nullptr ? nullptr : tx.access()->restricted_user();
}

Reply with_denial(Reply reply, const Denial& denial) {
  auto both = Reply::push({Reply::of(static_cast<std::int64_t>(denial.reason)),
                           Reply::of(static_cast<std::int64_t>(denial.context)), Reply::bulk(denial.object)});
  both.elements.push_back(std::move(reply));
  return both;
}

Denial take_denial(Reply& reply) {
  auto parts = std::move(reply.elements);
  reply = std::move(parts.at(3));
  return {.reason = static_cast<Denial::Reason>(parts[0].integer),
          .object = parts[2].text.str(),
          .context = static_cast<Denial::Context>(parts[1].integer)};
}

}  // namespace kiwi
