#include "statemachine/engine/old_generations.hpp"

#include <algorithm>
#include <utility>

namespace kiwi {

void OldGenerations::add(std::shared_ptr<Generation> generation, std::uint64_t most_bytes) {
  generations_.push_back(std::move(generation));
  while (generations_.size() > kMost || (generations_.size() > 1 && bytes() > most_bytes))
    generations_.erase(generations_.begin());
}

void OldGenerations::destroy_some(std::size_t at_least,
                                  const std::function<void(const Generation::Entry&)>& last_look) {
  // It waits here for its last view, which may end on the IO thread and must not destroy it in one go.
  if (generations_.empty() || generations_.front()->is_viewed())
    return;
  auto& oldest = *generations_.front();
  const auto count = std::min(std::max(kEntriesPerStep, at_least), oldest.size());
  if (last_look && generations_.size() == 1)
    std::for_each_n(oldest.entries().begin(), count, std::cref(last_look));
  if (!oldest.destroy_some(count))
    generations_.erase(generations_.begin());
}

std::uint64_t OldGenerations::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& generation : generations_) sum += generation->bytes;
  return sum;
}

}  // namespace kiwi
