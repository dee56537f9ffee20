#include "lab/history/list_history.hpp"

#include <algorithm>
#include <span>

#include "lab/history/explain.hpp"
#include "lab/history/redis_commands.hpp"

namespace kiwi::lab::history {
namespace {

std::optional<ListStep> list_step_of(const Operation& operation, std::size_t origin) {
  const auto name = command_name(operation);
  const auto& words = operation.command;
  if (name == "rpush" && words.size() == 3)
    return ListStep{ListStep::Is::append, origin, words[1], {words[2]}};
  if (name == "lrange" && words.size() == 4 && words[2] == "0" && words[3] == "-1")
    return ListStep{ListStep::Is::read, origin, words[1]};
  if ((name == "lpop" && words.size() == 2) || (name == "blpop" && words.size() == 3))
    return ListStep{ListStep::Is::pop, origin, words[1]};
  return std::nullopt;
}

/// False: the step cannot give this reply.
bool take_reply(ListStep& step, const Reply& reply) {
  switch (step.is) {
    case ListStep::Is::append:
      step.length = static_cast<std::size_t>(reply.integer);
      return reply.type == Reply::Type::integer && reply.integer > 0;
    case ListStep::Is::read:
      for (const auto& element : reply.elements) step.elements.push_back(element.text.view());
      return reply.type == Reply::Type::array;
    case ListStep::Is::pop:
      break;
  }
  const bool with_key = reply.elements.size() == 2 && reply.elements[0].text.view() == step.key;
  const auto& element = with_key ? reply.elements[1] : reply;
  if (element.type == Reply::Type::bulk)
    step.elements = {element.text.view()};
  return element.type == Reply::Type::bulk || is_nil(reply);
}

class ListReader {
 public:
  ListReader(const History& history, const std::vector<Span>& spans)
      : operations_(history.operations()), spans_(spans) {
    result_.history = &history;
  }

  ListHistory run(const std::vector<bool>& left_out) {
    for (std::size_t i = 0; i < operations_.size(); ++i)
      if (!left_out[i])
        take(i);
    if (!flushed_)
      choose_keys();
    return std::move(result_);
  }

 private:
  void take(std::size_t i) {
    const auto& operation = operations_[i];
    const auto name = command_name(operation);
    const auto open = queued_.find(operation.connection);
    if (open == queued_.end()) {
      if (name != "multi")
        add_transaction({i}, i);
      else if (!has_failed(operation))
        queued_[operation.connection];
    } else if (name == "exec" || name == "discard") {
      if (name == "exec")
        add_transaction(open->second, i);
      queued_.erase(open);
    } else {
      open->second.push_back(i);
    }
  }

  /// `last`: the operation that makes them take effect.
  void add_transaction(const std::vector<std::size_t>& commands, std::size_t last) {
    const auto& operation = operations_[last];
    const bool is_exec = commands.empty() || commands.back() != last;
    ListTransaction transaction{commands, operation.outcome, spans_[last], {}};
    if (is_exec)
      transaction.origins.push_back(last);
    const auto* reply = operation.outcome == Outcome::done && operation.reply ? &*operation.reply : nullptr;
    if (has_failed(operation) || (is_exec && reply != nullptr && is_nil(*reply)))
      transaction.outcome = Outcome::not_done;
    else if (reply == nullptr)
      transaction.outcome = Outcome::unknown;
    std::span<const Reply> replies;
    if (reply != nullptr && transaction.outcome == Outcome::done)
      replies = is_exec ? std::span(reply->elements) : std::span(reply, 1);
    bool fits = transaction.outcome != Outcome::done || replies.size() == commands.size();
    for (std::size_t i = 0; fits && i < commands.size(); ++i)
      fits = add_steps(transaction, commands[i], replies.empty() ? nullptr : &replies[i]);
    if (transaction.steps.empty() && fits)
      return;
    result_.transactions.push_back(std::move(transaction));
    if (!fits && !result_.wrong_reply)
      result_.wrong_reply = result_.finding(Kind::wrong_reply, "", "a reply does not fit its command",
                                            {result_.transactions.size() - 1});
  }

  bool add_steps(ListTransaction& transaction, std::size_t origin, const Reply* reply) {
    const auto& operation = operations_[origin];
    if (reply != nullptr && reply->is_error()) {
      give_up_keys_of(operation);
      return true;
    }
    if (auto step = list_step_of(operation, origin)) {
      transaction.steps.push_back(std::move(*step));
      return reply == nullptr || take_reply(transaction.steps.back(), *reply);
    }
    if (!add_script(transaction, origin) && transaction.outcome != Outcome::not_done)
      give_up_keys_of(operation);
    return true;
  }

  /// False: it is none of the known scripts.
  bool add_script(ListTransaction& transaction, std::size_t origin) const {
    const auto& operation = operations_[origin];
    constexpr std::size_t kFirstKey = 3;
    const auto& words = operation.command;
    if (command_name(operation) != "eval" || words.size() < kFirstKey ||
        (words[1] != kAppendScript && words[1] != kOverBudgetScript))
      return false;
    const auto keys = (words.size() - kFirstKey) / 2;
    if (words[2] != std::to_string(keys))
      return false;
    for (auto i = kFirstKey; i < kFirstKey + keys; ++i)
      transaction.steps.push_back({ListStep::Is::append, origin, words[i], {words[i + keys]}});
    if (words[1] == kOverBudgetScript)
      transaction.outcome = Outcome::not_done;
    return true;
  }

  void give_up_keys_of(const Operation& operation) {
    const auto kind = parse_command(operation).kind;
    flushed_ = flushed_ || kind == CommandKind::removes_all;
    if (kind != CommandKind::no_effect)
      given_up_.insert(operation.command.begin(), operation.command.end());
  }

  void choose_keys() {
    for (std::size_t i = 0; i < result_.transactions.size(); ++i) {
      for (const auto& step : result_.transactions[i].steps) {
        if (step.is != ListStep::Is::append)
          (step.is == ListStep::Is::pop ? result_.queues : result_.lists).insert(step.key);
        else if (!result_.appended_by.try_emplace({step.key, step.elements[0]}, i).second)
          given_up_.insert(step.key);
      }
    }
    std::erase_if(result_.lists, [&](std::string_view key) {
      return given_up_.contains(key) || result_.queues.contains(key);
    });
    std::erase_if(result_.queues, [&](std::string_view key) { return given_up_.contains(key); });
  }

  const std::vector<Operation>& operations_;
  const std::vector<Span>& spans_;
  std::map<std::uint64_t, std::vector<std::size_t>> queued_;  // by connection, since its MULTI
  std::set<std::string_view> given_up_;
  bool flushed_ = false;
  ListHistory result_;
};

}  // namespace

Finding ListHistory::finding(Kind kind, std::string_view key, const std::string& what,
                             const std::vector<std::size_t>& involved) const {
  std::set<std::size_t> origins;
  for (const auto i : involved)
    origins.insert(transactions[i].origins.begin(), transactions[i].origins.end());
  return finding_about(*history, origins,
                       {kind, queues.contains(key) ? "queues" : "transactions", std::string(key),
                        key.empty() ? what : "key " + std::string(key) + ": " + what});
}

std::optional<Finding> ListHistory::check_elements(std::size_t transaction, const ListStep& step) const {
  std::set<std::string_view> seen;
  for (const auto element : step.elements) {
    const auto append = appended_by.find({step.key, element});
    if (append == appended_by.end())
      return finding(Kind::phantom_value, step.key, "nobody appended " + std::string(element), {transaction});
    const auto wrong = [&](Kind kind, const char* how) {
      return finding(kind, step.key, std::string(element) + how, {append->second, transaction});
    };
    if (transactions[append->second].outcome == Outcome::not_done)
      return wrong(Kind::refused_but_happened, " is there, but its append was rejected or rolled back");
    if (transactions[append->second].span.call > transactions[transaction].span.ret)
      return wrong(Kind::phantom_value, " is there before it was appended");
    if (!seen.insert(element).second)
      return wrong(Kind::duplicate_effect, " is there twice");
  }
  return std::nullopt;
}

ListHistory list_history(const History& history, const std::vector<Span>& spans,
                         const std::vector<bool>& left_out) {
  return ListReader(history, spans).run(left_out);
}

}  // namespace kiwi::lab::history
