#include "statemachine/commands/streams/stream_replies.hpp"

#include <algorithm>

namespace kiwi::streams {

Reply entry_reply(Transaction& tx, const Tree::Cursor& entry) {
  const auto fields = Stream::fields_at(entry);
  tx.expect_values(fields.size());
  std::vector<Reply> values;
  values.reserve(fields.size());
  for (const auto field : fields) values.push_back(tx.bulk(field));
  return tuple_reply(tx, id_reply(tx, Stream::id_at(entry)), array_reply(tx, std::move(values)));
}

Reply entries_reply(Transaction& tx, const Stream& stream, RankRange ranks, bool reverse) {
  tx.expect_values(ranks.count);
  std::vector<Reply> entries;
  entries.reserve(ranks.count);
  for (auto at = stream.at(reverse ? ranks.first + ranks.count - 1 : ranks.first);
       at.valid() && entries.size() < ranks.count; at.step(reverse))
    entries.push_back(entry_reply(tx, at));
  return array_reply(tx, std::move(entries));
}

std::uint64_t idle_ms(const Transaction& tx, std::uint64_t since_ms) {
  return tx.now_ms() - std::min(tx.now_ms(), since_ms);
}

}  // namespace kiwi::streams
