#include "lab/history/subscriptions.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "lab/history/explain.hpp"
#include "lab/history/order_graph.hpp"
#include "lab/history/redis_commands.hpp"
#include "lab/pushed_message.hpp"

namespace kiwi::lab::history {
namespace {

/// Operations are named by their positions in the history.
class Subscriptions {
 public:
  Subscriptions(const History& history, const Prepared& prepared)
      : history_(history), spans_(prepared.spans), graph_(spans_) {}

  std::optional<Finding> run() {
    for (std::size_t i = 0; i < spans_.size(); ++i) take_operation(i);
    for (const auto& pushed : history_.surplus_replies())
      if (auto finding = is_pushed_message(pushed.reply) ? take_message(pushed) : std::nullopt)
        return finding;
    if (const auto cycle = graph_.find_cycle(); !cycle.empty())
      return finding_about(history_, {cycle.begin(), cycle.end()},
                           {Kind::message_order, "subscriptions", "",
                            "no one order of these messages fits real time and all subscribers"});
    for (const auto& [connection, subscriber] : subscribers_)
      if (auto finding = check_gaps(connection, subscriber))
        return finding;
    return std::nullopt;
  }

 private:
  struct Subscriber {
    std::map<std::string_view, std::size_t> channels;  // with the first SUBSCRIBE of each
    std::set<std::size_t> received;
    std::size_t last = 0;  // of these
    bool understood = true;
  };
  using Message = std::pair<std::string_view, std::string_view>;  // channel and payload

  void take_operation(std::size_t i) {
    const auto& operation = history_.operations()[i];
    const auto name = command_name(operation);
    const auto& words = operation.command;
    if (name == "publish" && words.size() == 3)
      publishes_.emplace(Message(words[1], words[2]), i);
    else if (name == "subscribe" && !has_failed(operation))
      for (const auto& channel : std::span(words).subspan(1))
        subscribers_[operation.connection].channels.try_emplace(channel, i);
    else if (name == "unsubscribe" || name == "reset")
      subscribers_[operation.connection].understood = false;
  }

  Finding wrong(Kind kind, std::uint64_t connection, const Message& message, const char* how,
                const std::set<std::size_t>& involved) const {
    return finding_about(history_, involved,
                         {kind, "subscriptions", std::string(message.first),
                          "connection " + std::to_string(connection) + ": the message " +
                              std::string(message.second) + " of " + std::string(message.first) + how});
  }

  std::optional<Finding> take_message(const SurplusReply& pushed) {
    const Message message(pushed.reply.elements[1].text.view(), pushed.reply.elements[2].text.view());
    auto& subscriber = subscribers_[pushed.connection];
    if (!subscriber.understood || publishes_.count(message) > 1)
      return std::nullopt;
    const auto published = publishes_.find(message);
    if (published == publishes_.end() || history_.operations()[published->second].invoked_at > pushed.at)
      return wrong(Kind::phantom_value, pushed.connection, message, " was not published", {});
    const auto i = published->second;
    const auto subscribed = subscriber.channels.find(message.first);
    if (has_failed(history_.operations()[i]))
      return wrong(Kind::refused_but_happened, pushed.connection, message, " was rejected", {i});
    if (subscribed == subscriber.channels.end() || spans_[i].ret < spans_[subscribed->second].call)
      return wrong(Kind::message_order, pushed.connection, message, " is from before its subscription", {i});
    if (!subscriber.received.empty())
      graph_.add_edge(subscriber.last, i);
    subscriber.last = i;
    if (!subscriber.received.insert(i).second)
      return wrong(Kind::duplicate_effect, pushed.connection, message, " came twice", {i});
    return std::nullopt;
  }

  std::optional<Finding> check_gaps(std::uint64_t connection, const Subscriber& subscriber) const {
    if (subscriber.received.empty())
      return std::nullopt;
    for (const auto i : graph_.before(subscriber.last)) {
      const auto& operation = history_.operations()[i];
      if (operation.command.size() != 3 || subscriber.received.contains(i) || has_failed(operation))
        continue;
      const Message message(operation.command[1], operation.command[2]);
      const auto subscribed = subscriber.channels.find(message.first);
      if (subscribed != subscriber.channels.end() && spans_[subscribed->second].ret < spans_[i].call &&
          publishes_.count(message) == 1 && publishes_.find(message)->second == i)
        return wrong(Kind::message_order, connection, message, " is missing, but a later one came",
                     {subscribed->second, i, subscriber.last});
    }
    return std::nullopt;
  }

  const History& history_;
  const std::vector<Span>& spans_;
  OrderGraph graph_;
  std::multimap<Message, std::size_t> publishes_;
  std::map<std::uint64_t, Subscriber> subscribers_;  // by connection
};

}  // namespace

std::optional<Finding> check_subscriptions(const History& history, const Prepared& prepared) {
  if (history.surplus_replies().empty())
    return std::nullopt;
  return Subscriptions(history, prepared).run();
}

}  // namespace kiwi::lab::history
