#pragma once

// Writes and reads of a state machine, and how they end.

#include <cstdint>
#include <tuple>

#include "kiwi/types/bytes.hpp"
#include "kiwi/types/ids.hpp"
#include "kiwi/types/reply.hpp"

namespace kiwi {

/// A write, answered when it is durable on a majority and applied here. At most kMaxRequestBytes.
struct Propose {
  static constexpr const char* name = "Propose";
  Bytes payload;
  auto fields() { return std::tie(payload); }
};

/// A linearizable read; with `stale`, a read of what this replica has applied.
struct Query {
  static constexpr const char* name = "Query";
  Bytes payload;
  bool stale = false;
  auto fields() { return std::tie(payload, stale); }
};

/// What applying a proposal, or answering a query, gave. A command's own error is a reply; it never
/// interrupts Raft.
struct ClientResponse {
  static constexpr const char* name = "ClientResponse";
  Index index;  // of the entry, or the applied index a read was served at
  Reply reply;
  auto fields() { return std::tie(index, reply); }
  friend bool operator==(const ClientResponse&, const ClientResponse&) = default;
};

/// How a command ended. Refusals surely did nothing; `unknown` may have happened or may yet.
enum class AnswerKind : std::uint8_t {
  done,            // `reply` is the command's reply, errors of its own included
  not_leader,      // refused; `leader` says who leads
  no_leader,       // refused; nobody is known to lead, or the leader is not ready
  no_cluster,      // refused; this node belongs to no cluster yet
  overloaded,      // refused; a limit is reached
  too_large,       // refused; above kMaxRequestBytes
  loading,         // refused; this node has not caught up since its start
  stopping,        // refused; the node is shutting down or its storage failed
  handing_over,    // refused; leadership is on its way to another node
  removed,         // refused; this node was removed from its cluster
  no_space,        // refused; the disk of this leader, or those of a majority, are nearly full
  out_of_service,  // refused; this node's data is closed, and opened again as soon as that can be
  unknown,         // leadership lost, or no answer in time: may have happened or may yet
};

}  // namespace kiwi
