#pragma once

// The parts of replies that the commands on streams share. They charge the budget.

#include <cstdint>
#include <utility>
#include <vector>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/transaction/transaction.hpp"
#include "statemachine/types/stream.hpp"

namespace kiwi::streams {

inline Reply id_reply(Transaction& tx, StreamId id) { return tx.bulk(id.text()); }
/// A counter that a client has set to the greatest integer wraps around, as in Redis.
inline Reply number_reply(Transaction& tx, std::uint64_t number) {
  return tx.charged(Reply::of(static_cast<std::int64_t>(number)));
}
inline Reply array_reply(Transaction& tx, std::vector<Reply> elements) {
  return tx.charged(Reply::array(std::move(elements)));
}
/// Moves its elements, which a braced list would copy.
template <typename... Elements>
Reply tuple_reply(Transaction& tx, Elements... elements) {
  std::vector<Reply> all;
  all.reserve(sizeof...(elements));
  (all.push_back(std::move(elements)), ...);
  return array_reply(tx, std::move(all));
}

/// The ID, and the fields with their values.
Reply entry_reply(Transaction& tx, const Tree::Cursor& entry);
Reply entries_reply(Transaction& tx, const Stream& stream, RankRange ranks, bool reverse = false);

/// 0 for a time in the future, which RESTORE can bring.
std::uint64_t idle_ms(const Transaction& tx, std::uint64_t since_ms);

}  // namespace kiwi::streams
