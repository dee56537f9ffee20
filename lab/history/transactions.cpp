#include "lab/history/transactions.hpp"

#include <algorithm>

#include "lab/history/order_graph.hpp"

namespace kiwi::lab::history {
namespace {

std::vector<Span> spans_of(const ListHistory& history) {
  std::vector<Span> spans;
  for (const auto& transaction : history.transactions)
    spans.push_back(
        {transaction.span.call, transaction.outcome == Outcome::done ? transaction.span.ret : kNever});
  return spans;
}

class Serializability {
 public:
  explicit Serializability(const ListHistory& history) : history_(history), graph_(spans_of(history)) {}

  std::optional<Finding> run() {
    for (const auto pass : {&Serializability::learn_order, &Serializability::add_append,
                            &Serializability::add_read, &Serializability::check_length})
      if (auto finding = for_each_step(pass))
        return finding;
    const auto cycle = graph_.find_cycle();
    if (cycle.empty())
      return std::nullopt;
    std::string order;
    for (const auto i : cycle)
      order +=
          "#" +
          std::to_string(history_.history->operations()[history_.transactions[i].origins.back()].number) +
          ", ";
    return history_.finding(
        Kind::not_serializable, "",
        "each of these transactions must come before the next: " + order + "the first again", cycle);
  }

 private:
  struct List {
    std::vector<std::string_view> longest;  // of its reads
    std::size_t longest_reader = 0;
    std::map<std::string_view, std::size_t> positions;  // in `longest`
    std::vector<std::size_t> unseen_appenders;
    /// The transaction whose steps check_length() is following, and how long the list is for it by now.
    std::optional<std::pair<std::size_t, std::size_t>> followed;
  };
  using Pass = std::optional<Finding> (Serializability::*)(std::size_t, const ListStep&, List&);

  /// Those that may have taken effect, and reads that were answered.
  std::optional<Finding> for_each_step(Pass pass) {
    for (std::size_t i = 0; i < history_.transactions.size(); ++i) {
      const auto outcome = history_.transactions[i].outcome;
      for (const auto& step : history_.transactions[i].steps) {
        const bool counts =
            step.is == ListStep::Is::append ? outcome != Outcome::not_done : outcome == Outcome::done;
        if (!counts || !history_.lists.contains(step.key))
          continue;
        if (auto finding = (this->*pass)(i, step, lists_[step.key]))
          return finding;
      }
    }
    return std::nullopt;
  }

  std::optional<Finding> learn_order(std::size_t i, const ListStep& step, List& list) {
    if (step.is != ListStep::Is::read)
      return std::nullopt;
    if (auto finding = history_.check_elements(i, step))
      return finding;
    const auto [own, known] = std::ranges::mismatch(step.elements, list.longest);
    if (own == step.elements.end())
      return std::nullopt;
    if (known != list.longest.end())
      return history_.finding(
          Kind::not_serializable, step.key,
          "one read has " + std::string(*own) + " where another has " + std::string(*known),
          {list.longest_reader, i});
    for (auto added = own; added != step.elements.end(); ++added) {
      list.positions.emplace(*added, list.longest.size());
      list.longest.push_back(*added);
    }
    list.longest_reader = i;
    return std::nullopt;
  }

  std::size_t appender(const ListStep& step, std::string_view element) const {
    return history_.appended_by.at({step.key, element});
  }

  /// An element that no read shows lies after all that one does.
  static std::size_t position_of(const ListStep& append, const List& list) {
    const auto found = list.positions.find(append.elements[0]);
    return found == list.positions.end() ? list.longest.size() : found->second;
  }

  /// An unseen append of unknown outcome gets edges too. None leaves it, so it can close a cycle only if
  /// another of its transaction's elements was seen, and then it did happen.
  std::optional<Finding> add_append(std::size_t i, const ListStep& step, List& list) {
    if (step.is != ListStep::Is::append)
      return std::nullopt;
    const auto position = position_of(step, list);
    if (position > 0)
      graph_.add_edge(appender(step, list.longest[position - 1]), i);
    if (position == list.longest.size())
      list.unseen_appenders.push_back(i);
    return std::nullopt;
  }

  std::optional<Finding> add_read(std::size_t i, const ListStep& step, List& list) {
    if (step.is != ListStep::Is::read)
      return std::nullopt;
    if (!step.elements.empty())
      graph_.add_edge(appender(step, step.elements.back()), i);
    if (step.elements.size() < list.longest.size())
      graph_.add_edge(i, appender(step, list.longest[step.elements.size()]));
    else
      for (const auto missed : list.unseen_appenders) graph_.add_edge(i, missed);
    return std::nullopt;
  }

  /// Within a transaction a list grows by the transaction's own appends, and by nothing else.
  std::optional<Finding> check_length(std::size_t i, const ListStep& step, List& list) {
    const bool appends = step.is == ListStep::Is::append;
    const auto before = appends ? position_of(step, list) : step.elements.size();
    const bool exact = !appends || before < list.longest.size();
    const auto allows = [&](std::size_t length) { return exact ? length == before : length >= before; };
    const bool continues = list.followed && list.followed->first == i;
    if ((continues && !allows(list.followed->second)) || (step.length && !allows(*step.length - 1)))
      return history_.finding(Kind::not_serializable, step.key,
                              "what a transaction saw does not fit its own appends",
                              {i, list.longest_reader});
    list.followed = {i, (continues ? list.followed->second : before) + (appends ? 1 : 0)};
    return std::nullopt;
  }

  const ListHistory& history_;
  OrderGraph graph_;
  std::map<std::string_view, List> lists_;
};

}  // namespace

std::optional<Finding> check_transactions(const ListHistory& history) {
  return Serializability(history).run();
}

}  // namespace kiwi::lab::history
