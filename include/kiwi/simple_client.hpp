#pragma once

// Typed commands and queries for a node whose state machine is simple_machine<M>().
//
//   caf::expected<std::int64_t> sum = kiwi::propose<Counter>(node, Add{2});
//
// propose() and query() block, like Node::call. An actor sends Propose{Bytes(encode_command<M>(...))} or
// Query{Bytes(encode_query<M>(...))} to Node::actor() instead, and passes the response to reply_of().

#include <caf/all.hpp>
#include <utility>

#include "kiwi/node.hpp"
#include "kiwi/simple_machine.hpp"

namespace kiwi {

/// caf::sec::invalid_argument: the payload could not be decoded, the query threw, or the reply is no R.
template <class R>
caf::expected<R> reply_of(const ClientResponse& response) {
  if (response.reply.is_error())
    return caf::make_error(caf::sec::invalid_argument, response.reply.text.str());
  auto reply = deserialize<R>(response.reply.text.view());
  if (!reply)
    return caf::make_error(caf::sec::invalid_argument, "the reply cannot be decoded: " + reply.error());
  return std::move(*reply);
}

/// On any member. After an error, outcome_unknown() says whether the command may have taken effect.
template <SimpleMachine M, class C>
caf::expected<CommandReply<M, C>> propose(const Node& node, C command) {
  const auto response = node.call(Propose{Bytes(encode_command<M>(std::move(command)))});
  return response ? reply_of<CommandReply<M, C>>(*response) : response.error();
}

/// Linearizable, on any member. With `stale`, a read of what this member has applied.
template <SimpleMachine M, class Q>
caf::expected<QueryReply<M, Q>> query(const Node& node, Q asked, bool stale = false) {
  const auto response = node.call(Query{Bytes(encode_query<M>(std::move(asked))), stale});
  return response ? reply_of<QueryReply<M, Q>>(*response) : response.error();
}

}  // namespace kiwi
