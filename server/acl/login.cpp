#include "server/acl/login.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/commands/acl/passwords.hpp"

namespace kiwi {

Login::Login(const Acl& acl, std::string& name) : acl_(acl), name_(name) { reset(); }

void Login::reset() {
  lost_other_user_ = false;
  end();
  review();
}

bool Login::authenticate(std::string_view user, std::string_view password) {
  auto hash = hash_password(password);
  if (acl_.accepts_for_recovery(user, hash)) {
    begin(std::make_shared<const User>(unrestricted_user(Caller::kNoUser, user)), {}, {});
    return true;
  }
  const auto changes = acl_.changes();
  const auto found = acl_.users()->find(user);
  const auto proof = found == nullptr ? std::nullopt : acl_.accepts(*found, hash);
  if (!proof)
    return false;
  seen_changes_ = changes;
  begin(found, {found->id, *proof}, std::move(hash));
  return true;
}

void Login::confirm(std::uint32_t serial) {
  if (serial == serial_)
    caller_.proof = Caller::kConfirmed;
}

void Login::review() {
  seen_changes_ = acl_.changes();
  if (caller_.user == Caller::kNoUser)
    return;  // the recovery user is not among them
  const auto users = acl_.users();
  if (user_ != nullptr) {
    const auto& now = users->with_id(user_->id);
    deleted_ = now == nullptr;
    auto proof = deleted_ ? std::nullopt : std::optional(Caller::kConfirmed);
    if (proof && provisional() != 0)
      proof = acl_.accepts(*now, password_hash_);
    if (proof) {
      user_ = now;
      unrestricted_ = now->unrestricted();
      caller_.proof = *proof;
      return;
    }
    lost_other_user_ = user_->id != Caller::kDefaultUser;
    end();
  }
  if (!deleted_ && !lost_other_user_ && acl_.is_open(*users))
    begin(users->with_id(Caller::kDefaultUser), {Caller::kDefaultUser, Caller::kNoPassword}, {});
}

void Login::begin(Users::Pointer user, Caller caller, std::string password_hash) {
  user_ = std::move(user);
  caller_ = caller;
  password_hash_ = std::move(password_hash);
  unrestricted_ = user_ != nullptr && user_->unrestricted();
  name_ = user_ != nullptr ? std::string_view(user_->name) : kDefaultUserName;
  serial_ = std::max(serial_ + 1, 1u);
}

void Login::end() { begin(nullptr, {Caller::kNobody}, {}); }

}  // namespace kiwi
