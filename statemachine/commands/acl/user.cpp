#include "statemachine/commands/acl/user.hpp"

#include <span>

namespace kiwi {
namespace {

void add_words(std::string& text, const std::string& words) {
  if (!text.empty() && !words.empty())
    text += ' ';
  text += words;
}

}  // namespace

User unrestricted_user(std::uint64_t id, std::string_view name) {
  User user{.id = id, .name = std::string(name), .enabled = true, .nopass = true};
  user.selectors.front() = {.all_keys = true, .all_channels = true, .all_commands = true};
  return user;
}

std::string describe_flags(const User& user) {
  std::string text = user.enabled ? "on" : "off";
  if (user.nopass)
    text += " nopass";
  if (user.sanitizes_payload)
    text += *user.sanitizes_payload ? " sanitize-payload" : " skip-sanitize-payload";
  return text;
}

std::string describe_credentials(const User& user) {
  auto text = describe_flags(user);
  for (const auto& hash : user.password_hashes) add_words(text, "#" + hash);
  return text;
}

std::string describe_keys(const Selector& selector) {
  std::string text = selector.all_keys ? "~*" : "";
  for (const auto& [glob, rights] : selector.keys) {
    const char* one_right = rights == KeyPattern::kRead ? "%R~" : "%W~";
    add_words(text, (rights == KeyPattern::kReadWrite ? "~" : one_right) + glob);
  }
  return text;
}

std::string describe_channels(const Selector& selector) {
  std::string text = selector.all_channels ? "&*" : "";
  for (const auto& glob : selector.channels) add_words(text, "&" + glob);
  return text;
}

std::string describe_commands(const Selector& selector) {
  std::string text = selector.all_commands ? "+@all" : "-@all";
  for (const auto& rule : selector.commands) {
    add_words(text, (rule.allows ? "+" : "-") + rule.name);
    if (!rule.argument.empty())
      text += "|" + rule.argument;
  }
  return text;
}

std::string describe(const Selector& selector) {
  auto text = describe_keys(selector);
  add_words(text, selector.all_channels ? "" : "resetchannels");
  add_words(text, describe_channels(selector));
  add_words(text, describe_commands(selector));
  return text;
}

std::string describe(const User& user) {
  auto text = describe_credentials(user);
  add_words(text, describe(user.selectors.front()));
  for (const auto& selector : std::span(user.selectors).subspan(1)) text += " (" + describe(selector) + ")";
  return text;
}

}  // namespace kiwi
