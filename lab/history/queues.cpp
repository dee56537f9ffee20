#include "lab/history/queues.hpp"

#include <algorithm>
#include <iterator>

namespace kiwi::lab::history {
namespace {

class Queue {
 public:
  Queue(const ListHistory& history, std::string_view key) : history_(history), key_(key) {}

  std::optional<Finding> run() {
    for (std::size_t i = 0; i < history_.transactions.size(); ++i)
      for (const auto& step : history_.transactions[i].steps)
        if (auto finding = step.key == key_ ? take(i, step) : std::nullopt)
          return finding;
    if (auto finding = check_order())
      return finding;
    return check_losses();
  }

 private:
  /// Positions in ListHistory::transactions.
  struct Element {
    std::size_t push = 0;
    std::optional<std::size_t> pop;
    std::optional<std::size_t> witness;  // the pop or read that saw it and was called last
  };

  const Span& span(std::size_t transaction) const { return history_.transactions[transaction].span; }

  /// Requires that `transaction` is not called before one that was taken already.
  std::optional<Finding> take(std::size_t transaction, const ListStep& step) {
    const auto outcome = history_.transactions[transaction].outcome;
    if (step.is == ListStep::Is::append) {
      elements_[step.elements[0]].push = transaction;
      return std::nullopt;
    }
    const bool pops = step.is == ListStep::Is::pop;
    unknown_pops_ += pops && outcome == Outcome::unknown ? 1 : 0;
    if (outcome != Outcome::done)
      return std::nullopt;
    if (auto finding = history_.check_elements(transaction, step))
      return finding;
    if (!pops)
      last_read_ = transaction;
    else if (step.elements.empty())
      empty_pops_.push_back(transaction);
    for (const auto value : step.elements) {
      auto& element = elements_[value];
      if (element.pop && (pops || span(*element.pop).ret < span(transaction).call))
        return history_.finding(Kind::duplicate_effect, key_,
                                std::string(value) + " was popped, and is there again",
                                {*element.pop, transaction});
      element.witness = transaction;
      if (pops)
        element.pop = transaction;
    }
    return std::nullopt;
  }

  std::optional<Finding> check_order() {
    for (const auto& [value, element] : elements_)
      if (element.witness && history_.transactions[element.push].outcome == Outcome::done)
        longest_stay_.emplace_back(span(element.push).ret, element);
    std::ranges::stable_sort(longest_stay_, {}, &Stay::first);
    for (std::size_t i = 1; i < longest_stay_.size(); ++i)
      if (longest_stay_[i].second.witness < longest_stay_[i - 1].second.witness)
        longest_stay_[i].second = longest_stay_[i - 1].second;
    for (const auto pop : empty_pops_)
      if (auto finding = passed_over(pop, pop, "a pop came back empty while an element waited"))
        return finding;
    for (const auto& [value, element] : elements_)
      if (auto finding = element.pop ? passed_over(element.push, *element.pop, "an element overtook another")
                                     : std::nullopt)
        return finding;
    return std::nullopt;
  }

  /// Is there an element that was pushed before `first` was called, and still there after `last` returned?
  std::optional<Finding> passed_over(std::size_t first, std::size_t last, const char* what) const {
    const auto later = std::ranges::lower_bound(longest_stay_, span(first).call, {}, &Stay::first);
    if (later == longest_stay_.begin())
      return std::nullopt;
    const auto& element = std::prev(later)->second;
    const auto witness = element.witness.value_or(element.push);
    if (span(witness).call < span(last).ret)
      return std::nullopt;
    return history_.finding(Kind::not_linearizable, key_, what, {element.push, first, last, witness});
  }

  std::optional<Finding> check_losses() const {
    if (!last_read_)
      return std::nullopt;
    std::vector<std::size_t> lost;
    for (const auto& [value, element] : elements_)
      if (history_.transactions[element.push].outcome == Outcome::done &&
          span(element.push).ret < span(*last_read_).call && !element.pop && element.witness != last_read_)
        lost.push_back(element.push);
    if (lost.size() <= unknown_pops_)
      return std::nullopt;
    const auto what = "acknowledged elements are neither popped nor there: " + std::to_string(lost.size()) +
                      ", with " + std::to_string(unknown_pops_) + " pops of unknown outcome";
    constexpr std::size_t kMostShown = 5;
    lost.resize(std::min(lost.size(), kMostShown));
    lost.push_back(*last_read_);
    return history_.finding(Kind::lost_write, key_, what, lost);
  }

  /// For the return of each push: of the elements that were pushed by then, the one that was seen last.
  using Stay = std::pair<Place, Element>;

  const ListHistory& history_;
  std::string_view key_;
  std::map<std::string_view, Element> elements_;
  std::vector<std::size_t> empty_pops_;
  std::size_t unknown_pops_ = 0;
  std::optional<std::size_t> last_read_;
  std::vector<Stay> longest_stay_;
};

}  // namespace

std::optional<Finding> check_queue(const ListHistory& history, std::string_view key) {
  return Queue(history, key).run();
}

}  // namespace kiwi::lab::history
