#include "statemachine/commands/acl/users.hpp"

#include <algorithm>
#include <utility>

#include "statemachine/commands/acl/rules.hpp"
#include "statemachine/commands/command_docs.hpp"
#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/transaction/command_error.hpp"

namespace kiwi {
namespace {

std::string_view take_field(std::string_view& text, char separator) {
  const auto field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

/// Throws CommandError.
User decode_user(std::string_view line) {
  User user;
  user.id = to_count(take_field(line, '\t'));
  user.name = take_field(line, '\t');
  for (const auto rule : split_words(take_field(line, '\t'))) apply_rule(user, rule);
  for (const auto rule : split_words(take_field(line, '\t'))) apply_rule(user, rule);
  while (!line.empty()) apply_rule(user, "(" + std::string(take_field(line, '\t')) + ")");
  return user;
}

}  // namespace

Users::Users() { put(unrestricted_user(Caller::kDefaultUser, kDefaultUserName)); }

Users::Pointer Users::find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

const Users::Pointer& Users::with_id(std::uint64_t id) const {
  static const Pointer kNone;
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? kNone : found->second;
}

void Users::put(User user) {
  if (user.id == 0)
    user.id = next_id_++;
  erase(user.name);
  const auto stored = std::make_shared<const User>(std::move(user));
  by_name_.emplace(stored->name, stored);
  by_id_.emplace(stored->id, stored);
}

bool Users::erase(std::string_view name) {
  const auto user = find(name);
  if (user == nullptr)
    return false;
  by_name_.erase(name);
  by_id_.erase(user->id);
  return true;
}

std::string Users::encode() const {
  auto text = std::to_string(next_id_) + "\n";
  for (const auto& [id, user] : by_id_) {
    text += std::to_string(id) + "\t" + user->name + "\t" + describe_credentials(*user);
    for (const auto& selector : user->selectors) text += "\t" + describe(selector);
    text += '\n';
  }
  return text;
}

std::optional<Users> Users::decode(std::string_view text) {
  Users users;
  try {
    users.next_id_ = to_count(take_field(text, '\n'));
    for (std::uint64_t last_id = 0; !text.empty();) {
      auto user = decode_user(take_field(text, '\n'));
      if (user.id <= last_id || user.id >= users.next_id_ ||
          (user.id == Caller::kDefaultUser) != (user.name == kDefaultUserName))
        return std::nullopt;
      last_id = user.id;
      users.put(std::move(user));
    }
  } catch (const CommandError&) {
    return std::nullopt;
  }
  return users;
}

}  // namespace kiwi
