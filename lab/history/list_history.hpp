#pragma once

// The commands on lists of a history, as transactions: from MULTI to EXEC, a script, or one command alone.
// Understood are RPUSH of one element, LRANGE 0 -1, LPOP and BLPOP of one key, and the two scripts below.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/history/check.hpp"
#include "lab/history/key_model.hpp"

namespace kiwi::lab::history {

/// Appends each argument to the key in the same place.
inline constexpr std::string_view kAppendScript =
    "for i, key in ipairs(KEYS) do redis.call('RPUSH', key, ARGV[i]) end";
/// Does the same, and then asks for more than an entry's budget: it never has an effect.
inline constexpr std::string_view kOverBudgetScript =
    "for i, key in ipairs(KEYS) do redis.call('RPUSH', key, ARGV[i]) end "
    "redis.call('SADD', 'lab:set', 1) redis.call('SRANDMEMBER', 'lab:set', '-9000000000')";

/// The views point into the history.
struct ListStep {
  enum class Is : std::uint8_t { append, read, pop };
  Is is = Is::read;
  std::size_t origin = 0;  // position in History::operations()
  std::string_view key;
  /// The one that is appended; or, if the outcome is done, those that were read or popped.
  std::vector<std::string_view> elements = {};
  /// Of the list after an append, if a reply tells it.
  std::optional<std::size_t> length = {};
};

struct ListTransaction {
  std::vector<std::size_t> origins;    // positions in History::operations()
  Outcome outcome = Outcome::unknown;  // not_done also if it was aborted
  Span span;
  std::vector<ListStep> steps;
};

struct ListHistory {
  const History* history = nullptr;
  std::vector<ListTransaction> transactions;
  /// Keys that can be judged: only understood commands name them, and no element is appended twice. Queues
  /// are popped; lists are not, but read.
  std::set<std::string_view> lists;
  std::set<std::string_view> queues;
  /// By key and element: the transaction that appends it.
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> appended_by;
  /// A reply that its command cannot give.
  std::optional<Finding> wrong_reply;

  bool judges(std::string_view key) const { return lists.contains(key) || queues.contains(key); }
  /// `involved`: positions in `transactions`.
  Finding finding(Kind kind, std::string_view key, const std::string& what,
                  const std::vector<std::size_t>& involved) const;
  /// Each element that a step saw is there once, and was appended by a transaction that may have taken effect
  /// by then.
  std::optional<Finding> check_elements(std::size_t transaction, const ListStep& step) const;
};

/// `spans` and `left_out` lie beside History::operations().
ListHistory list_history(const History& history, const std::vector<Span>& spans,
                         const std::vector<bool>& left_out);

}  // namespace kiwi::lab::history
