#include "lab/history/order_graph.hpp"

#include <algorithm>
#include <utility>

namespace kiwi::lab::history {

OrderGraph::OrderGraph(const std::vector<Span>& spans) : spans_(spans.size()) {
  std::vector<std::pair<Place, std::size_t>> returns;
  for (std::size_t i = 0; i < spans_; ++i)
    if (spans[i].ret != kNever)
      returns.emplace_back(spans[i].ret, i);
  std::ranges::sort(returns);
  predecessors_.resize(spans_ + returns.size());
  for (std::size_t moment = 0; moment < returns.size(); ++moment) {
    add_edge(returns[moment].second, spans_ + moment);
    if (moment > 0)
      add_edge(spans_ + moment - 1, spans_ + moment);
  }
  for (std::size_t i = 0; i < spans_; ++i) {
    const auto later = std::ranges::lower_bound(returns, std::pair(spans[i].call, std::size_t{0}));
    if (const auto moments = static_cast<std::size_t>(later - returns.begin()); moments > 0)
      add_edge(spans_ + moments - 1, i);
  }
}

void OrderGraph::add_edge(std::size_t earlier, std::size_t later) {
  if (earlier != later)
    predecessors_[later].push_back(earlier);
}

/// A depth-first search, without recursion: paths are as long as the history.
std::size_t OrderGraph::vertex_on_cycle() const {
  std::vector<std::size_t> followed(predecessors_.size());
  std::vector<bool> on_path(predecessors_.size());
  for (std::size_t root = 0; root < spans_; ++root) {
    for (std::vector<std::size_t> path{root}; !path.empty();) {
      const auto at = path.back();
      on_path[at] = followed[at] < predecessors_[at].size();
      if (!on_path[at]) {
        path.pop_back();
        continue;
      }
      const auto next = predecessors_[at][followed[at]++];
      if (on_path[next])
        return next;
      path.push_back(next);
    }
  }
  return kNone;
}

std::vector<std::size_t> OrderGraph::paths_to(std::size_t last) const {
  std::vector<std::size_t> next(predecessors_.size(), kNone);
  std::vector<std::size_t> reached{last};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const auto earlier : predecessors_[reached[i]]) {
      if (next[earlier] != kNone)
        continue;
      next[earlier] = reached[i];
      reached.push_back(earlier);
    }
  }
  return next;
}

std::vector<std::size_t> OrderGraph::find_cycle() const {
  const auto first = vertex_on_cycle();
  if (first == kNone)
    return {};
  const auto next = paths_to(first);
  std::vector<std::size_t> cycle{first};
  while (next[cycle.back()] != first) cycle.push_back(next[cycle.back()]);
  std::erase_if(cycle, [this](std::size_t vertex) { return vertex >= spans_; });
  return cycle;
}

std::vector<std::size_t> OrderGraph::before(std::size_t vertex) const {
  const auto next = paths_to(vertex);
  std::vector<std::size_t> earlier;
  for (std::size_t i = 0; i < spans_; ++i)
    if (next[i] != kNone)
      earlier.push_back(i);
  return earlier;
}

}  // namespace kiwi::lab::history
