#pragma once

// What must come before what. A cycle proves that no order explains a history.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "lab/history/key_model.hpp"

namespace kiwi::lab::history {

class OrderGraph {
 public:
  /// One vertex for each span. What returned before another was called comes before it.
  explicit OrderGraph(const std::vector<Span>& spans);

  /// An edge from a vertex to itself is left out.
  void add_edge(std::size_t earlier, std::size_t later);

  /// The vertices of a short cycle, each of which must come before the next. Empty: there is none.
  std::vector<std::size_t> find_cycle() const;
  /// All that must come before `vertex`.
  std::vector<std::size_t> before(std::size_t vertex) const;

 private:
  static constexpr std::size_t kNone = SIZE_MAX;

  std::size_t vertex_on_cycle() const;
  /// For each vertex that comes before `last`, the next one on a shortest path to `last`; else kNone.
  std::vector<std::size_t> paths_to(std::size_t last) const;

  /// After the spans' own vertices lies one for each moment of a return, so real time costs few edges.
  std::size_t spans_;
  std::vector<std::vector<std::size_t>> predecessors_;
};

}  // namespace kiwi::lab::history
