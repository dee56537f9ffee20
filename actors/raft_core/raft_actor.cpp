#include "actors/raft_core/raft_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/replica_errors.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/storage_errors.hpp"
#include "messages/assert.hpp"
#include "messages/codec.hpp"
#include "messages/fault_points.hpp"
#include "server/sentinel.hpp"

namespace kiwi {

void RaftState::start() {
  applied_stamp_ms = core->agreed_time_ms();
  logged_level = core->membership().feature_level;
  forwarder.emplace(options.id, (options.raft.seed * 0x9e3779b97f4a7c15ull) ^ options.unix_clock_ms(),
                    options.request_timeout_ms / options.tick_ms + 1);
  if (options.tracer)
    tracer.emplace(options.tracer, options.stages);
  if (snapshots)
    self->send(snapshots, ConnectOutlet{caf::actor_cast<SnapshotOutlet>(self)});
  watch_readers();
  follow_membership();
  tick();
}

void RaftState::tick() {
  if (stopping)
    return;
  self->delayed_send(self, std::chrono::milliseconds(options.tick_ms), caf::tick_atom_v);
  ++now_ticks;
  if (!watch_own_address())
    return;
  ask_for_room();
  read_clocks();
  core->tick();
  give_up_old();
  tick_forwarder();
  ticks_with_leader += core->leader() ? 1 : 0;
  resume_postponed();
  end_unused_links();
  keep_time();
  drive();
}

void RaftState::read_clocks() {
  if (options.steady_clock_us)
    core->set_clock(options.unix_clock_ms(), options.steady_clock_us());
  else
    core->set_clock(options.unix_clock_ms());
}

void RaftState::schedule_drive() {
  // Behind everything that is in the mailbox by now: what came together goes out together, without a timer.
  if (!std::exchange(drive_scheduled, true))
    self->send(self, caf::flush_atom_v);
}

void RaftState::drive_or_schedule() {
  if (drive_scheduled || stopping || !self->mailbox().empty())
    schedule_drive();
  else
    drive();
}

void RaftState::drive() {
  drive_scheduled = false;
  if (!stale_reads.empty() || !forwarder->idle() || !listeners.empty() || !held.empty())
    core->apply_promptly();
  drive_forwarder();
  while (!stopping) {
    auto out = core->take_output();
    if (out.empty() && !drive_forwarder())
      break;
    if (out.membership_changed && !supports_level())
      return;
    if (out.lost_leadership) {
      options.log->warn("event=leadership_lost node={} term={} reason={}", options.id.value,
                        core->term().value, raft::to_string(out.step_down));
      lost_leadership();
    }
    if (out.write != 0)
      write_log(out);  // promises leave the core only when this is durable (rule 2)
    if (!out.messages.empty())
      send_messages(std::move(out.messages));
    for (const auto& x : out.fetches) fetch(x);
    for (const auto& x : out.snapshots_wanted) snapshot_wanted(x);
    for (auto& x : out.snapshots_offered) snapshot_offered(x);
    if (out.flush_wanted)
      flush_state();
    if (out.install_finished)
      install_finished();
    hand_out(std::move(out.apply), out.reads);
    for (auto token : out.failed_reads) {
      if (auto read = reading.take(token))
        refuse(read->origin, not_serving());
      asked_rounds.erase(token);
    }
    if (out.state_changed)
      role_changed();
    if (out.membership_changed)
      membership_changed();
    if (out.transfer_ended)
      transfer_ended(*out.transfer_ended);
  }
  if (!core->holds_back())
    taken_us = 0;  // reads only, or refused
  schedule_extras();
  schedule_overlap();
  note_commits();
  release_stale_reads();
  deliver_answers();
}

void RaftState::schedule_extras() {
  if (core->extras_wait() && !std::exchange(extras_scheduled, true))
    self->delayed_send(self, std::chrono::milliseconds(options.extra_follower_ms), caf::forward_atom_v);
}

void RaftState::note_commits() {
  if (tracer)
    tracer->committed(core->commit(), core->membership());
  if (core->role() != raft::Role::leader)
    replicating.clear();
  for (; !replicating.empty() && replicating.front().last <= core->commit(); replicating.pop_front()) {
    const auto took = since(replicating.front().handed);
    note_stage(Stage::network, took);
    pace.committed(took);
    core->gather_rounds(pace.answers_soon());
  }
}

void RaftState::write_log(raft::Output& out) {
  LogWrite call;
  call.write = out.write;
  call.has_vote = out.vote.has_value();
  if (out.vote)
    call.vote = *out.vote;
  call.truncate_from = out.truncate_from;
  call.purge_to = out.purge_to;
  call.reset_to = out.reset_to;
  if (out.reset_to != LogId{}) {
    call.reset_membership_id = installed_membership.first;
    call.reset_membership = installed_membership.second;
  }
  call.entries = std::move(out.entries);
  call.feature_level = core->committed_feature_level();
  call.at_once = may_write_at_once();
  const auto handed = self->clock().now();
  const bool leads = core->role() == raft::Role::leader && !call.entries.empty();
  if (leads) {
    if (taken_us != 0)
      note_stage(Stage::core, std::exchange(taken_us, 0));
    replicating.push_back({call.entries.back().id.index, handed});
    if (tracer)
      tracer->handed_to_log(replicating.back().last);
  }
  self->request(storage, caf::infinite, std::move(call))
      .then(
          [this, handed, leads](const LogWritten& m) {
            const auto took = since(handed);
            note_stage(Stage::log_write, took);
            if (leads)
              pace.durable(took);
            if (tracer && leads)
              tracer->synced(m.last.index);
            core->persisted(m.write, m.last);
            drive_or_schedule();
          },
          [this](const caf::error& e) { fail(e, StorageSubject::log, StorageVerb::write); });
}

bool RaftState::may_write_at_once() {
  // A follower's disk is what its leader waits for; a leader has answers to send meanwhile, unless this
  // command is the only thing to do. Its messages to the followers are on their way before its own disk is
  // asked.
  constexpr std::uint64_t kFewCommands = 4;
  const auto commands = std::exchange(commands_since_write, 0);
  if (core->role() != raft::Role::leader)
    return commands <= kFewCommands;
  return commands == 1 && waiting.size() <= 1;
}

void RaftState::send_messages(std::vector<raft::Outgoing> messages) {
  std::vector<std::pair<NodeId, ToPeer>> batches;  // there are few peers
  batches.reserve(messages.size());
  for (auto& m : messages) {
    if (std::holds_alternative<VoteRequest>(m.message) &&
        !std::binary_search(connected.begin(), connected.end(), m.to))
      unasked.insert(m.to);
    auto batch = std::find_if(batches.begin(), batches.end(), [&](const auto& b) { return b.first == m.to; });
    if (batch == batches.end())
      batch = batches.insert(batch, {m.to, {}});
    batch->second.messages.push_back(std::move(m.message));
  }
  for (auto& [to, batch] : batches) {
    if (auto peer = peers.find(to); peer != peers.end())
      self->send(peer->second, std::move(batch));
  }
}

void RaftState::fetch(const raft::Fetch& fetch) {
  LogRead call{{}, fetch.first, fetch.last, fetch.max_bytes};
  self->request(storage, caf::infinite, std::move(call))
      .then(
          [this, number = fetch.number](LogEntries& m) {
            core->entries_read(number, std::move(m.entries));
            schedule_drive();
          },
          [this, number = fetch.number](const caf::error& e) {
            auto error = storage_error_of(e, StorageSubject::log, StorageVerb::read);
            if (error.kind != StorageKind::invalid_request) {
              fail(e, StorageSubject::log, StorageVerb::read);
              return;
            }
            core->read_failed(number);  // truncated or purged meanwhile
            schedule_drive();
          });
}

void RaftState::hand_out(std::vector<Entry> entries, const std::vector<raft::ReadyRead>& reads) {
  // Reads go between two entries: after `at`, before at + 1 (raft/read_queue.hpp).
  std::vector<ReadsBetween> between;
  ReadsBetween alone;  // one that may take long, and those behind it in the same place
  const auto send_alone = [&] {
    if (!alone.queries.empty())
      run_queries(std::exchange(alone.queries, {}), QueryKind::linearizable);
  };
  for (const auto& read : reads) {
    auto* found = reading.find(read.token);
    if (found == nullptr) {
      read_index_ready(read);
      continue;
    }
    StateQuery query{read.token, read.now_ms, std::move(found->payload)};
    if (alone.after != read.at)
      send_alone();
    if (alone.queries.empty() && !found->fast && !entries.empty()) {
      // Nobody else's write waits for the answer to a KEYS.
      const auto behind = std::find_if(entries.begin(), entries.end(),
                                       [&](const Entry& entry) { return entry.id.index > read.at; });
      std::vector<Entry> before(std::make_move_iterator(entries.begin()), std::make_move_iterator(behind));
      entries.erase(entries.begin(), behind);
      apply_and_read(std::move(before), std::exchange(between, {}));
      alone.after = read.at;
      alone.queries.push_back(std::move(query));
    } else if (!alone.queries.empty()) {
      alone.queries.push_back(std::move(query));
    } else {
      if (between.empty() || between.back().after != read.at)
        between.push_back({read.at, {}});
      between.back().queries.push_back(std::move(query));
    }
  }
  send_alone();
  apply_and_read(std::move(entries), std::move(between));
}

void RaftState::apply_and_read(std::vector<Entry> entries, std::vector<ReadsBetween> reads) {
  if (!entries.empty())
    apply(std::move(entries), std::move(reads));
  else
    for (auto& there : reads) run_queries(std::move(there.queries), QueryKind::linearizable);
}

void RaftState::apply(std::vector<Entry> entries, std::vector<ReadsBetween> reads) {
  Applying batch;
  batch.last = entries.back().id.index;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (options.machine.has_sessions && entries[i].kind == EntryKind::command)
      if (const auto header = session_of(entries[i].payload); header.node == options.id)
        batch.forwarded.emplace_back(i, header);
    while (!waiting.empty() && waiting.front().index <= entries[i].id.index) {
      auto who = std::move(waiting.front());
      waiting.pop_front();
      if (who.index == entries[i].id.index &&
          (who.term == entries[i].id.term || KIWI_MUTANT(answer_by_index))) {
        batch.waiting.emplace_back(i, std::move(who));
      } else {
        KIWI_MARK("write.replaced");
        refuse(who.origin, not_serving());  // another entry was committed in its place: surely not done
      }
    }
  }
  batch.observed = keep_for_observer(entries);
  if (tracer) {
    tracer->committed(core->commit(), core->membership());
    batch.handed_us = now_us();
  }
  batch.handed = self->clock().now();
  applying.push_back(std::move(batch));
  if (!reads.empty())
    note_queries(1);
  for (auto& there : reads) allow_deferral(there.queries);
  self->request(storage, caf::infinite, ApplyBatch{{}, std::move(entries), std::move(reads)})
      .then([this](Applied& m) { applied(m); },
            [this](const caf::error& e) { fail(e, StorageSubject::state_machine, StorageVerb::write); });
}

void RaftState::applied(Applied& m) {
  KIWI_ASSERT(!applying.empty() && applying.front().last == m.applied.index, "batches are applied in order");
  auto batch = std::move(applying.front());
  applying.pop_front();
  const auto took = since(batch.handed);
  note_stage(Stage::apply, took);
  pace.applied(took);
  if (tracer)
    tracer->machine_answered(batch.handed_us);
  report_applied(batch.observed, m);
  auto first = Index(m.applied.index.value + 1 - m.replies.size());
  for (auto& [i, who] : batch.waiting) answer(who.origin, ClientResponse{first + i, std::move(m.replies[i])});
  forwarded_applied(batch, m);
  if (!m.effects.scripts.empty())
    attach_script_calls(std::exchange(m.effects.scripts, {}));
  tell_listeners(m.effects);
  applied_stamp_ms = m.stamp_ms;
  next_deadline_ms = m.next_deadline_ms;
  core->applied(m.applied.index);
  core->data_durable(m.durable);
  if (!m.reads.empty())
    note_queries(-1);
  reader_pool.begin_batch();
  for (auto& answers : m.reads) queries_answered(answers);
  release_held(m.stamp_ms);
  drain_expired();
  resume_postponed();
  if (!deliver_answers())
    schedule_drive();
}

void RaftState::role_changed() {
  if (core->role() != last_role || core->term() != last_term || core->leader() != last_leader)
    options.log->info("event=raft_state node={} role={} term={} leader={} commit={} last={}",
                      options.id.value, raft::to_string(core->role()), core->term().value,
                      core->leader().value, core->commit().value, to_string(core->last_log_id()));
  if (last_role == raft::Role::leader && core->role() != raft::Role::leader)
    led_until_tick = std::max<std::uint64_t>(now_ticks, 1);
  last_role = core->role();
  last_term = core->term();
  last_leader = core->leader();
  note_election();
  follow_membership();
  announce_leader();
  report_leader();
}

void RaftState::announce_leader() {
  // As SENTINEL names it: see master_of().
  const auto leader = leader_lacks_redis_port() && can_forward() ? options.address : leader_address();
  if (leader.redis_port == 0 || options.master_name.empty())
    return;
  if (const auto old = std::exchange(announced_leader, leader); old.redis_port != 0 && old != leader) {
    ApplyEffects effects;
    effects.messages.push_back(switch_master_message(options.master_name, old, leader));
    tell_listeners(effects);
  }
}

void RaftState::membership_changed() {
  const auto& m = core->membership();
  const auto ids = [](const std::vector<NodeId>& nodes) {
    std::string text;
    for (auto id : nodes) text += (text.empty() ? "" : " ") + to_string(id);
    return text;
  };
  const auto change = core->change_status();
  options.log->info(
      "event=membership node={} configuration={} committed={} voters=\"{}\" outgoing=\"{}\" "
      "learners=\"{}\" change={}",
      options.id.value, change.configuration.value, change.committed, ids(m.voters), ids(m.outgoing_voters),
      ids(m.learners), raft::to_string(change.phase));
  if (!change.entry)
    report_membership();  // the initial one is in no entry
  report_leader();        // its address may be new
  follow_membership();
}

bool RaftState::supports_level() {
  const auto level = core->membership().feature_level;
  if (level > kNewestFeatureLevel) {
    const StorageError error{StorageSubject::log, StorageVerb::write, StorageKind::mismatch,
                             "the cluster has " + unsupported_level_text(level), StorageOutcome::not_written};
    fail(to_caf_error(error), error.subject, error.verb);
    return false;
  }
  if (std::exchange(logged_level, level) != level)
    options.log->info("event=feature_level node={} feature_level={}", options.id.value, level);
  return true;
}

void RaftState::fail(const caf::error& reason, StorageSubject subject, StorageVerb verb) {
  if (stopping)
    return;
  auto error = storage_error_of(reason, subject, verb);
  options.log->error("event=storage_failure node={} subject={} verb={} kind={} outcome={} cause=\"{}\"",
                     options.id.value, to_string(error.subject), to_string(error.verb), to_string(error.kind),
                     to_string(error.outcome), error.cause);
  stop(to_caf_error(error));
}

void RaftState::stop(const caf::error& reason) {
  if (std::exchange(stopping, true))
    return;
  resume_postponed(true);
  give_up_all(AnswerKind::unknown, AnswerKind::stopping);
  forwarder->give_up_all(AnswerKind::stopping);
  answer_forwarded();
  tell_listeners(ApplyEffects::missed());
  for (auto& [debt, o] : std::exchange(owed, {}))
    o.promise.deliver(to_caf_error(o.at_the_end, NodeAddress{}));
  deliver_answers();
  for (auto& [id, peer] : std::exchange(peers, {})) self->send_exit(peer, caf::exit_reason::user_shutdown);
  self->quit(reason);
}

std::uint64_t RaftState::owe(caf::response_promise promise, AnswerKind at_the_end) {
  auto debt = next_token++;
  owed.emplace(debt, Owed{std::move(promise), at_the_end});
  return debt;
}

caf::response_promise RaftState::settle(std::uint64_t debt) {
  auto found = owed.extract(debt);
  KIWI_ASSERT(!found.empty(), "an answer of storage is for somebody who waits");
  return std::move(found.mapped().promise);
}

namespace {
ReplicaImpl::behavior_type raft_behavior(RaftState::Self self, std::shared_ptr<ReplicaStart> start) {
  auto* s = &self->state;
  s->options = std::move(start->options);
  s->storage = std::move(start->storage);
  s->snapshots = std::move(start->snapshots);
  s->readers = std::move(start->readers);
  s->options.raft.installs_snapshots = static_cast<bool>(s->snapshots);
  s->options.raft.tick_us = std::uint64_t{s->options.tick_ms} * 1000;
  KIWI_ASSERT(!s->options.raft.lease || s->options.steady_clock_us, "leases need a steady clock");
  s->room = RoomWatch(s->options.disk_reserve_bytes);
  for (const auto& b : start->bindings) s->bindings[b.node] = b.instance;
  s->core = std::make_unique<raft::Core>(s->options.raft, std::move(start->restored));
  s->read_clocks();
  self->set_exit_handler([s](const caf::exit_msg& m) { s->stop(m.reason); });
  s->start();
  return {
      // clients
      [s](Submit& m) { s->submit(m); },
      [s](Propose& m) { return s->propose(m); },
      [s](Query& m) { return s->query(m); },
      // network
      [s](FromPeer& m) { s->from_peer(m); },
      [s](const PeerUnreachable& m) { s->peer_down(m.peer); },
      [s](const PeerGone& m) { s->peer_gone(m.peer); },
      [s](const PeerUp& m) { s->peer_up(m.peer); },
      [s](const ToldRemoved& m) { s->told_removed(m.by); },
      [s](const HelloQuestion& m) { return s->hello(m); },
      // the snapshot builder
      [s](SnapshotTraffic& m) { s->snapshot_traffic_out(m); },
      [s](const SnapshotProgress& m) { s->snapshot_progress(m); },
      [s](BuildSnapshot& m) { return s->build_snapshot(m); },
      [s](const SnapshotFiguresRequest&) { return s->snapshot_figures(); },
      // administration
      [s](const StatusRequest& m) { return s->status(m); },
      [s](const DigestMarker&) { return s->digest_marker(); },
      [s](DigestRequest& m) { return s->self->delegate(s->storage, std::move(m)); },
      [s](const Bootstrap&) { return s->bootstrap(); },
      [s](AdminCall& m) { return s->admin(m); },
      [s](Observe& m) { return s->observe(std::move(m)); },
      // itself
      [s](caf::tick_atom) { s->tick(); },
      [s](caf::flush_atom) { s->drive(); },
      [s](caf::forward_atom) {
        s->extras_scheduled = false;
        s->core->send_to_extras();
        s->schedule_drive();
      },
      [s](OverlapAtom) {
        s->read_clocks();
        s->drive_or_schedule();
      },
  };
}
}  // namespace

ReplicaActor spawn_raft(caf::actor_system& system, ReplicaStart start) {
  auto place = start.options.place;
  return spawn_at(system, place, raft_behavior, std::make_shared<ReplicaStart>(std::move(start)));
}

}  // namespace kiwi
