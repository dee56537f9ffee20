#pragma once

// Requests about the cluster itself. Any member takes them; below feature level 3 a follower answers
// AnswerKind::not_leader.
//
// One change of the membership is under way at a time. A request that meets another change, or an election,
// waits for up to NodeOptions::request_timeout_ms. A change is answered when its first entry is committed; it
// goes on by itself from there, under any leader. Errors: Rejected and AnswerKind (kiwi/errors.hpp).

#include <caf/all.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kiwi/types/ids.hpp"
#include "kiwi/types/membership.hpp"

namespace kiwi {

/// The cluster has taken the request.
struct Accepted {
  /// The number of the new configuration, for `if_configuration`. 0 after Join and TransferLeadership.
  Index configuration;
};

/// Adds a node that runs, or will, on a new directory without a cluster. It becomes a voter once it has
/// caught up. For a member that is a learner, this promotes it.
struct AddMember {
  Member member;
  bool learner = false;  // it gets the log and never votes
  /// Rejected unless this is the current configuration (NodeSummary::configuration).
  std::optional<Index> if_configuration = {};
};

/// Its id can never be used again. A leader that is removed transfers leadership.
struct RemoveMember {
  NodeId id;
  std::optional<Index> if_configuration = {};
};

/// `member` takes the place of the voter `replaced` in one step, once it has caught up.
struct ReplaceMember {
  NodeId replaced;
  Member member;
  std::optional<Index> if_configuration = {};
};

/// The member listens at its new address from its next start. Needs feature level 3.
struct ChangeAddress {
  Member member;
  std::optional<Index> if_configuration = {};
};

/// Ends a change whose new member has not caught up yet. It stays a learner.
struct CancelChange {};

/// Answered when `target` leads. Proposals wait during a transfer, so one that is aborted is not repeated:
/// it is Rejected::try_again, as is one whose target stays unfit for an election timeout.
struct TransferLeadership {
  NodeId target = {};  // 0: the voter that is furthest ahead
};

/// To a node without a cluster: it asks to be added, at the Redis ports of members, for up to 10 seconds.
/// Where no member has one, send AddMember to a member instead.
struct Join {
  std::vector<HostPort> members;
};

struct GetStatus {
  /// Fills the last three fields of NodeSummary, too. The answer then waits for the state machine.
  bool with_storage = false;
};

struct NodeSummary {
  NodeId id;
  NodeAddress address;
  ClusterId cluster;  // 0: none yet
  Term term;
  NodeId leader;         // 0: none is known
  bool ready = false;    // it leads and serves, or follows a leader and has caught up
  bool removed = false;  // from its cluster
  /// Not empty: why its data is closed. It opens that again by itself.
  std::string out_of_service;
  Membership membership;  // the newest in its log, committed or not
  Index configuration;    // the number of that membership
  bool changing = false;  // a change of the membership is under way
  Index commit;
  Index applied;
  Index purged;                 // the log begins after this entry
  std::uint64_t log_bytes = 0;  // of its entries
  struct Follower {
    NodeId id;
    Index match;  // its log is the leader's up to here
    bool active = false;
  };
  std::vector<Follower> followers;  // on a leader
  std::uint64_t log_disk_bytes = 0;
  std::uint64_t snapshots_built = 0;  // since the data was opened
  std::uint64_t snapshots_received = 0;
};

}  // namespace kiwi

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::Accepted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::AddMember)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::RemoveMember)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::ReplaceMember)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::ChangeAddress)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::CancelChange)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::TransferLeadership)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::Join)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::GetStatus)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(kiwi::NodeSummary)
