#include "statemachine/commands/common/sample.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_set>

namespace kiwi {

std::vector<std::uint64_t> sample_ranks(Transaction& tx, std::uint64_t size, std::int64_t count) {
  if (size == 0)
    return {};
  const auto magnitude =
      count < 0 ? 0 - static_cast<std::uint64_t>(count) : static_cast<std::uint64_t>(count);
  const auto wanted = count < 0 ? magnitude : std::min(magnitude, size);
  tx.expect_values(wanted);
  tx.budget().work(wanted);
  std::vector<std::uint64_t> ranks(wanted);
  if (count < 0) {
    std::ranges::generate(ranks, [&] { return tx.random(size); });
  } else if (wanted == size) {
    std::iota(ranks.begin(), ranks.end(), 0);
  } else {
    // Floyd's algorithm (Bentley, "A sample of brilliance", 1987).
    std::unordered_set<std::uint64_t> taken;
    auto last = size - wanted;
    for (auto& rank : ranks) {
      const auto drawn = tx.random(last + 1);
      rank = taken.contains(drawn) ? last : drawn;
      taken.insert(rank);
      ++last;
    }
    std::ranges::sort(ranks);
  }
  return ranks;
}

}  // namespace kiwi
