#include "statemachine/commands/sorted_sets/scores.hpp"

#include <cmath>
#include <optional>
#include <utility>

#include "statemachine/commands/common/double_text.hpp"

namespace kiwi {
namespace {

/// Nothing: the options leave the member as it is.
std::optional<double> score_to_set(const AddOptions& options, std::optional<double> old, double given) {
  if (!old)
    return options.only_existing ? std::nullopt : std::optional(given);
  if (options.only_new)
    return std::nullopt;
  const double score = options.increment ? given + *old : given;
  if (std::isnan(score))
    fail("ERR resulting score is not a number (NaN)");
  if ((options.only_greater && score <= *old) || (options.only_less && score >= *old))
    return std::nullopt;
  return score;
}

}  // namespace

bool AddOptions::take_common(Arguments& args) {
  if (args.take("nx"))
    only_new = true;
  else if (args.take("xx"))
    only_existing = true;
  else if (args.take("ch"))
    count_changed = true;
  else
    return false;
  return true;
}

Reply add_scored(Transaction& tx, std::string_view key, const AddOptions& options,
                 std::span<const ScoredMember> members) {
  auto set = open_sorted_set(tx, key);
  std::int64_t added = 0;
  std::int64_t changed = 0;
  std::optional<double> score;
  for (const auto& [member, given] : members) {
    const auto old = set.score(member);
    score = score_to_set(options, old, given);
    if (!score || score == old)
      continue;
    set.change(member, old, *score);
    added += old ? 0 : 1;
    ++changed;
  }
  if (changed > 0)
    tx.notify(EventClass::zset, options.increment ? "zincr" : "zadd", key);
  if (options.increment)
    return score ? score_reply(tx, *score) : Reply::nil();
  return Reply::of(options.count_changed ? changed : added);
}

Reply score_reply(Transaction& tx, double score) {
  constexpr std::uint64_t kFormatSteps = 4;
  tx.budget().work(kFormatSteps);
  auto reply = tx.bulk(format_double(score));
  reply.type = Reply::Type::number;
  return reply;
}

Reply finish_store(Transaction& tx, const SortedSet& stored, std::string_view key, std::string_view event) {
  if (stored.size() > 0)
    tx.notify(EventClass::zset, event, key);
  return Reply::of(static_cast<std::int64_t>(stored.size()));
}

MembersReply::MembersReply(Transaction& tx, std::uint64_t count, bool with_scores)
    : tx_(tx), with_scores_(with_scores) {
  const auto values = with_scores ? 2 * count : count;
  tx.expect_values(values);
  values_.reserve(values);
}

void MembersReply::add(ScoredMember element) {
  values_.push_back(tx_.bulk(element.member));
  if (with_scores_)
    values_.push_back(score_reply(tx_, element.score));
}

Reply MembersReply::finish() {
  return with_scores_ ? Reply::pairs(std::move(values_)) : Reply::array(std::move(values_));
}

}  // namespace kiwi
