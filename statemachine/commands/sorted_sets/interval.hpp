#pragma once

// The two ends that select consecutive members of a sorted set: indexes, scores or members.

#include <cstdint>
#include <string_view>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/types/sorted_set.hpp"

namespace kiwi {

enum class RangeBy : std::uint8_t { rank, score, lex };

class Interval {
 public:
  /// Takes the ends as a command gives them: with `reverse` the upper one is first, and indexes count from
  /// the highest score. Throws a CommandError. The texts must outlive it.
  Interval(RangeBy by, std::string_view from, std::string_view to, bool reverse = false);

  RankRange ranks_in(const SortedSet& set) const;

 private:
  /// The gap before or after a score or a member; or an index.
  struct End {
    std::int64_t index = 0;
    double score = 0;
    std::string_view member = {};
    bool after = false;
    bool outermost = false;  // "-" or "+": before or after all members
  };

  End parse_end(std::string_view text, bool upper) const;
  std::uint64_t members_before(const SortedSet& set, const End& end) const;

  RangeBy by_;
  bool reverse_;
  End lower_;
  End upper_;
};

}  // namespace kiwi
