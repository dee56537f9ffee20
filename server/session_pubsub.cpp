// The commands that subscribe and unsubscribe, and PUBSUB.

#include <span>
#include <utility>

#include "server/session.hpp"
#include "statemachine/commands/common/glob.hpp"

namespace kiwi {

namespace {

/// PUBSUB CHANNELS cannot work in slices.
constexpr std::uint64_t kMaxListingSteps = 1u << 27;

Reply count_reply(std::size_t count) { return Reply::of(static_cast<std::int64_t>(count)); }

Reply channels_reply(const Subscriptions::Topics& topics, const CommandSpec& spec,
                     const RedisCommand& command) {
  const auto& args = command.args;
  if (args.size() > 3)
    return Reply::error("ERR unknown subcommand or wrong number of arguments for '" + std::string(spec.name) +
                        "'. Try PUBSUB HELP.");
  const bool all = args.size() == 2 || args[2].view() == "*";
  std::vector<Reply> names;
  std::uint64_t steps = 0;
  for (const auto& [name, subscribers] : topics) {
    steps += all ? 0 : match_steps(args[2].view(), name);
    if (steps > kMaxListingSteps)
      return Reply::error("ERR matching this pattern against all channels takes too long");
    if (all || glob_matches(args[2].view(), name))
      names.push_back(Reply::bulk(name));
  }
  return Reply::array(std::move(names));
}

Reply subscribers_reply(const Subscriptions::Topics& topics, const RedisCommand& command) {
  std::vector<Reply> counts;
  for (const auto& name : std::span(command.args).subspan(2)) {
    const auto topic = topics.find(name.view());
    counts.push_back(Reply::bulk(name));
    counts.push_back(count_reply(topic == topics.end() ? 0 : topic->second.size()));
  }
  return Reply::array(std::move(counts));
}

Reply pubsub_reply(const Subscriptions& all, const CommandSpec& spec, const RedisCommand& command) {
  if (spec.name == "numpat")
    return count_reply(all.topics(TopicKind::pattern).size());
  const auto& topics =
      all.topics(spec.name.starts_with("shard") ? TopicKind::shard_channel : TopicKind::channel);
  return spec.name.ends_with("numsub") ? subscribers_reply(topics, command)
                                       : channels_reply(topics, spec, command);
}

}  // namespace

Step Session::on_pubsub(const CommandSpec& spec, const RedisCommand& command) {
  if (!spec.container.empty())
    return reply_now(pubsub_reply(registry_->subscriptions(), spec, command));
  std::vector<Bytes> names(command.args.begin() + 1, command.args.end());
  for (const auto kind : kTopicKinds) {
    if (spec.name == prefix_of(kind) + "subscribe")
      return Subscribe{kind, std::move(names)};
    if (spec.name == prefix_of(kind) + "unsubscribe")
      return unsubscribe(kind, std::move(names));
  }
  return reject(&spec, unknown_command_error(command));
}

tl::expected<Confirm, Reply> Session::subscribe(const Subscribe& wanted, Index after) {
  if (auto error = check_subscribe(wanted))
    return tl::unexpected(std::move(*error));
  auto& all = registry_->subscriptions();
  if (!all.has_space_for(wanted.names))
    return tl::unexpected(Reply::error("ERR the subscriptions of this node would take more than " +
                                       std::to_string(Subscriptions::kMaxBytes) + " bytes"));
  Confirm step;
  for (const auto& name : wanted.names) {
    all.add(info_.id, wanted.kind, name.view(), after);
    step.pushes.push_back(confirmation(wanted.kind, "subscribe", Reply::bulk(name)));
  }
  return step;
}

Confirm Session::unsubscribe(TopicKind kind, std::vector<Bytes> names) {
  auto& all = registry_->subscriptions();
  if (names.empty())
    for (auto& name : all.names_of(info_.id, kind)) names.emplace_back(std::move(name));
  Confirm step;
  for (const auto& name : names) {
    all.remove(info_.id, kind, name.view());
    step.pushes.push_back(confirmation(kind, "unsubscribe", Reply::bulk(name)));
  }
  if (names.empty())
    step.pushes.push_back(confirmation(kind, "unsubscribe", Reply::nil()));
  return step;
}

Reply Session::confirmation(TopicKind kind, const char* verb, Reply name) {
  show_subscriptions();
  const auto count =
      kind == TopicKind::shard_channel ? info_.shard_channels : info_.channels + info_.patterns;
  return Reply::push({Reply::bulk(prefix_of(kind) + verb), std::move(name), count_reply(count)});
}

void Session::unsubscribe_from_all() {
  registry_->subscriptions().remove_all(info_.id);
  show_subscriptions();
}

void Session::show_subscriptions() {
  const auto& all = registry_->subscriptions();
  info_.channels = all.count_of(info_.id, TopicKind::channel);
  info_.patterns = all.count_of(info_.id, TopicKind::pattern);
  info_.shard_channels = all.count_of(info_.id, TopicKind::shard_channel);
}

}  // namespace kiwi
