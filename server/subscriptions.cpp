#include "server/subscriptions.hpp"

namespace kiwi {

std::string prefix_of(TopicKind kind) {
  if (kind == TopicKind::channel)
    return "";
  return kind == TopicKind::pattern ? "p" : "s";
}

std::uint64_t match_steps(std::string_view pattern, std::string_view channel) {
  // What comes after the first '*' may be tried at every byte of the channel.
  const auto star = pattern.find('*');
  const auto repeated = star == std::string_view::npos ? 0 : pattern.size() - star;
  return pattern.size() + repeated * channel.size();
}

bool Subscriptions::has_space_for(std::span<const Bytes> names) const {
  auto bytes = bytes_;
  for (const auto& name : names) bytes += kEntryBytes + name.size();
  return bytes <= kMaxBytes;
}

void Subscriptions::add(std::uint64_t client, TopicKind kind, std::string_view name, Index after) {
  auto& table = of(kind);
  auto& [own_name, subscribers] = *table.topics.try_emplace(std::string(name)).first;
  if (!table.by_client[client].insert(own_name).second)
    return;
  bytes_ += kEntryBytes + name.size();
  subscribers.emplace(client, after);
}

void Subscriptions::remove(std::uint64_t client, TopicKind kind, std::string_view name) {
  auto& table = of(kind);
  const auto own = table.by_client.find(client);
  if (own == table.by_client.end())
    return;
  const bool had_it = own->second.erase(name) != 0;
  if (own->second.empty())
    table.by_client.erase(own);
  if (!had_it)
    return;
  bytes_ -= kEntryBytes + name.size();
  const auto topic = table.topics.find(name);
  topic->second.erase(client);
  if (topic->second.empty())
    table.topics.erase(topic);
}

void Subscriptions::remove_all(std::uint64_t client) {
  for (const auto kind : kTopicKinds)
    while (count_of(client, kind) != 0) remove(client, kind, *of(kind).by_client.at(client).begin());
}

std::size_t Subscriptions::count_of(std::uint64_t client, TopicKind kind) const {
  const auto own = of(kind).by_client.find(client);
  return own == of(kind).by_client.end() ? 0 : own->second.size();
}

std::vector<std::string> Subscriptions::names_of(std::uint64_t client, TopicKind kind) const {
  const auto own = of(kind).by_client.find(client);
  if (own == of(kind).by_client.end())
    return {};
  return {own->second.begin(), own->second.end()};
}

}  // namespace kiwi
