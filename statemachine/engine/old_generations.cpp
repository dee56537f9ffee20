#include "statemachine/engine/old_generations.hpp"

#include <algorithm>
#include <utility>

namespace kiwi {

void OldGenerations::add(std::shared_ptr<Generation> generation, std::uint64_t most_bytes) {
  generations_.push_back(std::move(generation));
  while (generations_.size() > kMost || (generations_.size() > 1 && bytes() > most_bytes))
    generations_.erase(generations_.begin());
}

void OldGenerations::destroy_some(std::size_t at_least) {
  if (!generations_.empty() && !generations_.front()->destroy_some(std::max(kEntriesPerStep, at_least)))
    generations_.erase(generations_.begin());
}

std::uint64_t OldGenerations::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& generation : generations_) sum += generation->bytes;
  return sum;
}

}  // namespace kiwi
