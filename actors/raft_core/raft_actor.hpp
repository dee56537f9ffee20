#pragma once

// The driver of the core: the one owner of term, vote, role, log index and membership (rule 1). It is met
// three times by each write, which are Raft's three facts: proposed (clients), durable (persisted), applied.
//
//   raft_actor.cpp    the driver loop and the behaviour
//   raft_clients.cpp  commands in, answers out: who waits for what
//   raft_readers.cpp  reads on their way to the state machine and the readers
//   raft_forwarding.cpp  commands that a node serves whoever leads, and the leader's side of that
//   raft_levels.cpp   commands that need a feature level which is not active
//   raft_peers.cpp    who may speak to us
//   raft_links.cpp    to whom we speak: links are made and ended as the membership says
//   raft_address.cpp  this node's own address, when the membership changes it
//   raft_admin.cpp    changes of membership, transfers of leadership, joining
//   raft_snapshots.cpp  who gets one, and the install of one
//   raft_observer.cpp what subscribers are told
//   raft_room.cpp     how full the disk is
//   raft_status.cpp   what INFO and CLUSTER are made from
//   raft_progress.cpp the members' progress and the elections, for the console

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <variant>
#include <vector>

#include "actors/raft_core/command_tracer.hpp"
#include "actors/raft_core/forwarder.hpp"
#include "actors/raft_core/observer.hpp"
#include "actors/raft_core/reader_pool.hpp"
#include "actors/raft_core/replica_options.hpp"
#include "actors/raft_core/room_watch.hpp"
#include "actors/raft_core/round_pace.hpp"
#include "actors/runtime/by_token.hpp"
#include "actors/state_machine/reader_actor.hpp"
#include "raft/core.hpp"

namespace kiwi {

/// The time of Core::overlap_due_us() has come.
using OverlapAtom = caf::atom_constant<caf::atom("overlap")>;

using ReplicaImpl = ReplicaActor::extend<caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::flush_atom>,
                                         caf::reacts_to<caf::forward_atom>, caf::reacts_to<OverlapAtom>,
                                         caf::replies_to<Observe>::with<Observed>>;

/// A tick of the leader's own (rule 8).
struct OwnTick {};

/// Who gets the answer. monostate: nobody any more.
using Origin = std::variant<std::monostate, OwnTick, ClientSlot, caf::typed_response_promise<ClientResponse>,
                            caf::typed_response_promise<Index>, caf::typed_response_promise<AdminAnswer>>;

struct RaftState {
  using Self = ReplicaImpl::stateful_pointer<RaftState>;
  static constexpr const char* name = "raft";

  explicit RaftState(Self actor) : self(actor) {}
  ~RaftState() {
    if (joining)
      caf::anon_send_exit(joining, caf::exit_reason::user_shutdown);
    for (const auto& reader : readers) caf::anon_send_exit(reader, caf::exit_reason::user_shutdown);
  }

  /// A proposal, until it is applied or given up.
  struct Waiting {
    Index index;
    Term term;
    std::uint64_t since_tick = 0;
    Origin origin;
  };
  /// A read, until it is answered.
  struct Reading {
    std::uint64_t since_tick = 0;
    Origin origin;
    Bytes payload;
    bool fast = false;  // as in ClientCommand
  };
  /// A stale read (see stale_read_for), in `reading` by its token.
  struct StaleRead {
    std::uint64_t token = 0;
    std::uint64_t since_tick = 0;
    Index at;
  };
  /// Entries handed to the state machine: how many, and who waits for which of them.
  struct Applying {
    std::vector<std::pair<std::size_t, Waiting>> waiting;
    std::vector<std::pair<std::size_t, SessionHeader>> forwarded;  // by this node
    std::vector<Entry> observed;                                   // see keep_for_observer
    Index last;
    std::chrono::steady_clock::time_point handed{};
    std::uint64_t handed_us = 0;  // for the tracer
  };
  /// A write of this leader that is not committed yet.
  struct Replicating {
    Index last;
    std::chrono::steady_clock::time_point handed{};
  };
  /// A reply that must wait until an entry with this stamp is applied (rule 8).
  struct Held {
    std::uint64_t stamp_ms = 0;
    std::uint64_t since_tick = 0;  // when the read came
    Origin origin;
    ClientResponse response;
    std::shared_ptr<ScriptCalls> script_calls;
  };
  /// A question that storage has to answer first, and what its asker hears if the replica ends before that.
  struct Owed {
    caf::response_promise promise;
    AnswerKind at_the_end = AnswerKind::stopping;
  };
  struct Outbox {
    ClientPort port;
    std::vector<Answer> answers;
    ApplyEffects effects = {};
  };
  /// A node's request for a read index, while this leader confirms it.
  struct AskedRound {
    NodeId node;
    std::uint64_t round = 0;
    std::vector<CommandTracer::Traced> traces = {};
  };
  struct ForwardedAdmin {
    std::uint64_t debt = 0;
    std::uint64_t since_tick = 0;
    bool is_marker = false;
  };
  struct Postponed {
    std::uint64_t since_tick = 0;
    std::function<void()> go_on;
  };
  /// About an entry of `peers`.
  struct Link {
    NodeAddress address;
    std::uint64_t used_tick = 0;    // when it was last needed
    std::uint64_t member_tick = 0;  // when the peer was last a member; before: when the link was made
    bool tells_removal = false;     // it was made to say so
    std::uint64_t heard_tick = 0;   // when the peer last sent something
    std::uint64_t tried_tick = 0;   // when the link was made, or last seen up
    bool detour = false;            // `address` is the one in the peer's Hello, and has not answered yet
  };
  struct ClientWrites {
    Index last;
    std::uint32_t in_flight = 0;
  };

  // --- raft_actor.cpp
  void start();
  void tick();
  /// Takes what the core wants and does it, in the order that safety needs.
  void drive();
  /// Before each input that came from outside, and after it came: a lease is judged by this
  /// (docs/guarantees.md).
  void read_clocks();
  void schedule_drive();
  /// At the end of a message: at once when nothing lies in the mailbox that could travel with it.
  void drive_or_schedule();
  void write_log(raft::Output& out);
  bool may_write_at_once();
  /// Of options.stages; 0 without.
  std::uint64_t now_us() const { return options.stages ? options.stages->now() : 0; }
  void note_stage(Stage stage, std::uint64_t since_us) const {
    if (options.stages)
      options.stages->record_since(stage, since_us);
  }
  void note_stage(Stage stage, std::chrono::microseconds took) const {
    if (options.stages)
      options.stages->record(stage, static_cast<std::uint64_t>(took.count()));
  }
  void schedule_extras();
  void note_commits();
  std::chrono::microseconds since(std::chrono::steady_clock::time_point then) const {
    return std::chrono::duration_cast<std::chrono::microseconds>(self->clock().now() - then);
  }
  void send_messages(std::vector<raft::Outgoing> messages);
  void fetch(const raft::Fetch& fetch);
  void hand_out(std::vector<Entry> entries, const std::vector<raft::ReadyRead>& reads);
  /// One call of the state machine, unless there are no entries and reads of several places.
  void apply_and_read(std::vector<Entry> entries, std::vector<ReadsBetween> reads);
  void apply(std::vector<Entry> entries, std::vector<ReadsBetween> reads);
  void applied(Applied& result);
  void role_changed();
  void announce_leader();
  void membership_changed();
  /// False: the log has a feature level that this binary does not support, and the replica stops.
  bool supports_level();
  /// Asks for the disk's room now and then (option disk_reserve_bytes), and has spare files removed at rest.
  void ask_for_room();
  void disk_space(const DiskSpace& space);
  /// A storage failure: everybody waiting hears "unknown", then the replica stops with the reason.
  void fail(const caf::error& reason, StorageSubject subject, StorageVerb verb);
  void stop(const caf::error& reason);
  /// CAF drops a promise with the actor that holds it; what is owed is answered at the end (rule 12).
  std::uint64_t owe(caf::response_promise promise, AnswerKind at_the_end);
  caf::response_promise settle(std::uint64_t debt);

  // --- raft_clients.cpp
  void submit(Submit& m);
  void take_commands(Submit& m);
  /// Nothing overtakes what is postponed.
  template <class Work>
  void now_or_postponed(bool early, Work work);
  caf::result<ClientResponse> propose(Propose& m);
  caf::result<ClientResponse> query(Query& m);
  caf::result<Index> digest_marker();
  void propose_for(Origin origin, EntryKind kind, Bytes payload);
  void read_for(Origin origin, Bytes payload, bool fast = false);
  /// Served from what is applied here. On a node that follows a leader it waits, three ticks at the most, for
  /// what this node's log holds already: a client that was told of its write and asks here then mostly sees
  /// it.
  void stale_read_for(Origin origin, Bytes payload);
  void release_stale_reads(bool all = false);
  /// Requires an index that the core just gave this leader.
  void wait_for(Index index, Origin origin);
  void queries_answered(StateAnswers& m);
  void release_held(std::uint64_t stamp_ms);
  void write_ended(const ClientSlot& slot);
  Outbox& outbox_for(const ClientPort& port);
  void tell_listeners(const ApplyEffects& effects);
  void answer(Origin& origin, ClientResponse response, std::shared_ptr<ScriptCalls> script_calls = {});
  /// To the answers of their entries. Requires that no read has been answered since these were applied.
  void attach_script_calls(const std::vector<AppliedScript>& scripts);
  void refuse(Origin& origin, AnswerKind kind);
  AnswerKind refusal_of(raft::Refusal refusal) const;
  AnswerKind not_serving() const;
  void give_up_old();
  void lost_leadership();
  void give_up_all(AnswerKind writes, AnswerKind reads);
  /// Sends the answers gathered in this turn, one message per port. True: a Submit follows, and drive() may
  /// wait for it (Submit::follows_up).
  bool deliver_answers();
  NodeAddress leader_address() const;

  // --- raft_readers.cpp
  enum class QueryKind { linearizable, stale };
  void run_queries(std::vector<StateQuery> queries, QueryKind kind);
  void ask_machine(StateQueryBatch batch, QueryKind kind);
  /// So many more batches of linearizable reads are with the state machine. True: the next round may begin,
  /// and waits for that.
  bool note_queries(int more);
  void watch_readers();
  void allow_deferral(std::vector<StateQuery>& queries) const;
  /// Gives each idle reader some of what waits.
  void ask_readers();

  // --- raft_forwarding.cpp
  bool can_forward() const;
  bool goes_to_forwarder(const ClientCommand& command) const;
  /// Sends what the forwarder has for the leader, and runs its reads. True: the core has new work.
  bool drive_forwarder();
  void answer_forwarded();
  void tick_forwarder();
  void forwarded_applied(const Applying& batch, Applied& result);
  /// True: it was about forwarding.
  bool take_forwarding(NodeId from, PeerMessage& message);
  bool has_new_writes(NodeId from, const ForwardRequest& request);
  void serve_forward_request(NodeId from, ForwardRequest& request);
  /// Nothing if the token is that of no such request.
  void read_index_ready(const raft::ReadyRead& read);
  /// To a peer, or to this node itself.
  void send_forwarding(NodeId to, PeerMessage message);
  /// Clients cannot be redirected to it.
  bool leader_lacks_redis_port() const;
  bool forwards_admin(const AdminCall& call = {}) const;
  void forward_admin(caf::response_promise promise, Bytes command, bool is_marker);
  void serve_admin_request(NodeId from, const AdminRequest& request);
  void admin_answered(const AdminResponse& response);

  // --- raft_observer.cpp
  Observed observe(Observe wanted);
  LeaderChanged leader_now() const;
  std::optional<MembershipChanged> committed_membership() const;
  /// Those of a batch that the observer hears of once they are applied.
  std::vector<Entry> keep_for_observer(const std::vector<Entry>& entries) const;
  void report_applied(const std::vector<Entry>& entries, const Applied& result);
  void report_leader();
  void report_membership();
  void report_install(Index last);

  // --- raft_levels.cpp
  bool lacks_level(const Bytes& payload) const;
  /// A new cluster activates the newest level within some ticks. Meanwhile what needs it is postponed.
  bool expects_activation() const;
  /// Of a command that this node would serve itself.
  bool needs_activation(const Bytes& payload) const;
  bool must_postpone(const Submit& m) const;
  void resume_postponed(bool all = false);
  /// True: it was refused.
  bool refuse_for_level(Origin& origin, const Bytes& payload);

  // --- raft_time.cpp
  /// Leader, once per tick: carries the time into the log when expiry or a clock step needs it.
  void keep_time();
  /// After each applied batch.
  void drain_expired();
  /// Nothing while an earlier one is in flight.
  void propose_tick(std::uint32_t count = 1);
  void schedule_overlap();

  // --- raft_peers.cpp
  void from_peer(FromPeer& m);
  void peer_up(NodeId peer);
  void peer_down(NodeId peer);
  void peer_gone(NodeId peer);
  /// It introduced itself and is welcome.
  void called_by(NodeId peer);
  caf::result<HelloVerdict> hello(const HelloQuestion& m);
  Hello own_hello() const;
  caf::result<ClusterId> bootstrap();
  /// A fresh node becomes one of this cluster, whose member called it.
  void accept_invitation(const Hello& from);

  // --- raft_links.cpp
  /// A link to each member of the newest membership, committed or not.
  void follow_membership();
  void make_link(const Member& peer);
  void end_link(NodeId peer);
  void end_unused_links();
  /// A link that is down goes to the member's address, or to the one in its Hello.
  void follow_address(const Member& member);
  /// A node of this cluster that the membership here does not know, as when it lags behind, calls. Empty: it
  /// is answered at the address it gives.
  std::string meet_stranger(const Hello& hello);
  void heard_from(NodeId peer);
  void told_removed(NodeId by);
  /// It was removed, and that is committed.
  bool gone(NodeId node) const;

  // --- raft_address.cpp
  /// Once per tick. False: the node stops.
  bool watch_own_address();

  // --- raft_admin.cpp
  caf::result<AdminAnswer> admin(AdminCall& m);
  caf::result<AdminAnswer> change_members(const AdminCall& m);
  std::optional<AdminAnswer> judge_applicant(const AdminCall& m) const;
  caf::result<AdminAnswer> change_begun(const tl::expected<Index, raft::ChangeRefusal>& begun,
                                        const char* what);
  caf::result<AdminAnswer> hand_over(const AdminCall& m);
  void transfer_ended(const raft::TransferEnd& end);
  caf::result<AdminAnswer> join(AdminCall& m);
  AdminAnswer not_for_this_node() const;

  // --- raft_snapshots.cpp
  void snapshot_wanted(const raft::SnapshotWanted& wanted);
  void snapshot_offered(raft::SnapshotOffered& offered);
  void snapshot_received(SnapshotReceived& m);
  void install_finished();
  void receive_ended(const std::string& snapshot_id);
  void flush_state();
  void snapshot_traffic_out(SnapshotTraffic& m);
  void snapshot_progress(const SnapshotProgress& m);
  /// True: it was for the snapshot builder.
  bool take_snapshot_traffic(NodeId from, PeerMessage& message);
  caf::result<SnapshotManifest> build_snapshot(BuildSnapshot& m);
  caf::result<SnapshotFigures> snapshot_figures();
  /// Before each BuildSnapshot; its answer counts `builds_out` down.
  void build_begins();

  // --- raft_status.cpp
  caf::result<StatusPtr> status(const StatusRequest& m);
  NodeStatus status_without_figures() const;

  // --- raft_progress.cpp
  std::optional<ProgressReport> members_progress();
  /// True: it was about that.
  bool take_progress(NodeId from, PeerMessage& message);
  void note_election();

  Self self;
  ReplicaOptions options;
  std::unique_ptr<raft::Core> core;
  StorageActor storage;
  SnapshotBuilderActor snapshots;  // null: this replica has none
  std::vector<ReaderActor> readers;
  ReaderPool reader_pool;
  std::map<NodeId, PeerActor> peers;
  std::map<NodeId, Link> links;                   // same keys as `peers`
  std::map<NodeId, NodeAddress> strangers;        // see meet_stranger
  std::map<NodeId, NodeAddress> hello_addresses;  // of members, see follow_address
  std::map<NodeId, InstanceId> bindings;          // durable
  std::map<NodeId, InstanceId> pending_bindings;  // on their way to the disk
  std::vector<NodeId> connected;                  // sorted
  std::set<NodeId> unasked;                       // a request for a vote met a link that was down

  bool drive_scheduled = false;
  bool extras_scheduled = false;
  std::uint64_t overlap_timer_us = 0;      // when the last one that was set fires, by the steady clock
  std::uint64_t commands_since_write = 0;  // of clients, since the last write of the log
  std::uint64_t taken_us = 0;           // when the first command since the last drive was taken up; 0: none
  std::deque<Replicating> replicating;  // in index order
  RoundPace pace;
  std::optional<CommandTracer> tracer;  // nothing: no ClientSlot has a trace
  bool stopping = false;
  bool bootstrapping = false;
  std::uint64_t removed_since_tick = 0;  // not 0: this node knows that it was removed
  std::vector<std::uint64_t> transfers;  // debts to who asked for the one under way
  JoinActor joining;                     // null: it does not ask to join
  std::set<NodeId> snapshot_questions;   // for whom the builder is asked
  int builds_out = 0;                    // meanwhile the builder answers nothing, perhaps for minutes
  SnapshotFigures builder_figures;       // as it said them last; they stand in for it
  bool receiving_snapshot = false;       // from the question to the builder until ReceiveEnded
  bool flushing = false;                 // a FlushState is on its way
  std::string installing_id;
  std::pair<LogId, Membership> installed_membership;  // of that snapshot
  RoomWatch room;
  bool asking_for_room = false;
  std::uint64_t room_asked_ticks = 0;  // 0: not yet
  Index room_asked_at;                 // the log's last entry then
  std::uint64_t disk_free_bytes = 0;   // as it was said last
  std::uint64_t now_ticks = 0;
  raft::Role last_role = raft::Role::follower;
  std::uint64_t led_until_tick = 0;  // 0: never led
  Term last_term;
  NodeId last_leader;
  NodeAddress announced_leader;  // port 0: none was known yet

  /// In index order. Invariant: holds only proposals made while this node led in `Waiting::term`.
  std::deque<Waiting> waiting;
  std::deque<Applying> applying;
  ByToken<Reading> reading;
  std::deque<StaleRead> stale_reads;
  int queries_out = 0;  // batches of linearizable reads that the state machine has not answered
  std::vector<Held> held;
  std::map<std::uint64_t, Owed> owed;
  std::uint64_t next_token = 1;
  std::unordered_map<std::uint64_t, ClientWrites> writers;  // never iterated
  bool tick_in_flight = false;
  bool time_is_ahead = false;    // of a majority's clocks, at the last keep_time()
  std::uint32_t bulk_ticks = 1;  // for the next drain_expired()
  std::uint16_t logged_level = kBaseFeatureLevel;
  std::uint64_t trial_since_tick = 0;  // of options.address_on_trial
  NodeAddress logged_address;          // this node's in the membership
  std::uint64_t applied_stamp_ms = 0;
  std::uint64_t next_deadline_ms = 0;

  std::optional<Forwarder> forwarder;  // there from start() on
  std::pair<Term, NodeId> forwards_to;
  /// The session and the serial number of the newest ForwardRequest with writes, by its sender.
  std::map<NodeId, std::pair<Index, std::uint64_t>> newest_forwarded;
  std::map<std::uint64_t, AskedRound> asked_rounds;         // by the token of the core's read
  std::map<std::uint64_t, ForwardedAdmin> forwarded_admin;  // by AdminRequest::id
  std::vector<ClientPort> listeners;                        // see Submit::listens
  std::uint64_t asked_promptly_tick = 0;                    // when the leader last got a ForwardRequest
  std::deque<Postponed> postponed;
  std::uint64_t ticks_with_leader = 0;

  Observe observer;

  ProgressReport leaders_report;
  std::uint64_t report_tick = 0;  // when it came
  std::vector<Election> elections;
  std::uint64_t leaders_seen = 0;

  std::vector<Outbox> outbox;
  caf::actor_id follow_up_port = 0;                          // 0: none so far
  std::unordered_map<caf::actor_id, std::size_t> outbox_of;  // port -> position; never iterated
};

struct ReplicaStart {
  ReplicaOptions options;
  raft::Restored restored;
  std::vector<PeerBinding> bindings;
  StorageActor storage;
  SnapshotBuilderActor snapshots;         // may be null
  std::vector<ReaderActor> readers = {};  // they end with the raft actor
};

ReplicaActor spawn_raft(caf::actor_system& system, ReplicaStart start);

}  // namespace kiwi
