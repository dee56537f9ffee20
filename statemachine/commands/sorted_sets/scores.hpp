#pragma once

// What the commands on sorted sets and the geo commands share: adding members, and replying with them.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/handler.hpp"
#include "statemachine/types/sorted_set.hpp"

namespace kiwi {

inline SortedSet open_sorted_set(Transaction& tx, std::string_view key) {
  return SortedSet(tx.open(key, SortedSet::kType));
}

struct ScoredMember {
  std::string_view member;
  double score = 0;
};

/// The options of ZADD.
struct AddOptions {
  bool only_new = false;       // NX
  bool only_existing = false;  // XX
  bool only_greater = false;   // GT
  bool only_less = false;      // LT
  bool count_changed = false;  // CH
  bool increment = false;      // INCR

  /// Passes the next argument if it is NX, XX or CH.
  bool take_common(Arguments& args);
};

/// Does what ZADD does once its arguments are read, and gives its reply.
Reply add_scored(Transaction& tx, std::string_view key, const AddOptions& options,
                 std::span<const ScoredMember> members);

Reply score_reply(Transaction& tx, double score);
/// The reply of a command that has filled `stored` from Transaction::replace(); sends its event.
Reply finish_store(Transaction& tx, const SortedSet& stored, std::string_view key, std::string_view event);

/// Builds a reply of members, each with its score if that is wanted.
class MembersReply {
 public:
  /// Fails at once if `count` members cannot fit.
  MembersReply(Transaction& tx, std::uint64_t count, bool with_scores);

  void add(ScoredMember element);
  void add(const Tree::Cursor& at) { add({SortedSet::member_at(at), SortedSet::score_at(at)}); }
  Reply finish();

 private:
  Transaction& tx_;
  bool with_scores_;
  std::vector<Reply> values_;
};

/// Calls `visit` with a cursor at each of the ranks.
template <class Visit>
void for_each_rank(const SortedSet& set, RankRange ranks, bool reverse, Visit visit) {
  if (ranks.count == 0)
    return;
  auto at = set.at(reverse ? ranks.first + ranks.count - 1 : ranks.first);
  visit(at);
  while (--ranks.count > 0) {
    at.step(reverse);
    visit(at);
  }
}

}  // namespace kiwi
