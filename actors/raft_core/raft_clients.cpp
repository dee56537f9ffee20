#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "actors/replica_errors.hpp"
#include "messages/assert.hpp"
#include "messages/codec.hpp"
#include "messages/fault_points.hpp"

namespace kiwi {
namespace {

bool is_forwarded(const Origin& origin) {
  const auto* slot = std::get_if<ClientSlot>(&origin);
  return slot != nullptr && slot->forwarded;
}

TracedCommand* trace_of(const Origin& origin) {
  const auto* slot = std::get_if<ClientSlot>(&origin);
  return slot != nullptr ? slot->trace.get() : nullptr;
}

}  // namespace

template <class Work>
void RaftState::now_or_postponed(bool early, Work work) {
  if (early || !postponed.empty())
    return postponed.push_back({now_ticks, std::move(work)});
  read_clocks();
  work();
  schedule_drive();
}

void RaftState::submit(Submit& m) {
  if (m.follows_up)
    follow_up_port = m.port.id();
  if (const auto known = std::ranges::find(listeners, m.port); m.listens && known == listeners.end())
    listeners.push_back(m.port);
  else if (!m.listens && known != listeners.end())
    listeners.erase(known);
  if (must_postpone(m))
    postponed.push_back({now_ticks, [this, later = std::move(m)]() mutable { take_commands(later); }});
  else
    take_commands(m);
  deliver_answers();
  drive_or_schedule();
}

void RaftState::take_commands(Submit& m) {
  read_clocks();
  if (m.sent_us != 0) {
    note_stage(Stage::queue, m.sent_us);
    if (taken_us == 0)
      taken_us = now_us();
  }
  commands_since_write += m.commands.size();
  for (auto& command : m.commands) {
    auto trace = tracer ? std::move(command.trace) : nullptr;
    if (goes_to_forwarder(command)) {
      release_stale_reads(command.mode == CommandMode::write);  // none may see its connection's later write
      forwarder->add({m.port, command.client, command.slot, false, true, std::move(trace)},
                     std::move(command.payload), command.mode, command.fast);
      continue;
    }
    Origin origin = ClientSlot{m.port, command.client,  command.slot, command.mode == CommandMode::write,
                               false,  std::move(trace)};
    switch (command.mode) {
      case CommandMode::write:
        propose_for(std::move(origin), EntryKind::command, std::move(command.payload));
        break;
      case CommandMode::read:
        if (KIWI_MUTANT(follower_serves_reads) && core->role() != raft::Role::leader)
          stale_read_for(std::move(origin), std::move(command.payload));
        else
          read_for(std::move(origin), std::move(command.payload), command.fast);
        break;
      case CommandMode::stale_read:
        if (core->role() == raft::Role::leader)  // as a Redis master does; keeps rule 13 with its own writes
          read_for(std::move(origin), std::move(command.payload), command.fast);
        else if (writers.contains(command.client))  // its writes of when this node led are still under way
          refuse(origin, not_serving());
        else
          stale_read_for(std::move(origin), std::move(command.payload));
        break;
    }
  }
}

caf::result<ClientResponse> RaftState::propose(Propose& m) {
  if (options.machine.reject != nullptr)
    if (auto reply = options.machine.reject(m.payload))
      return ClientResponse{Index(), std::move(*reply)};
  auto promise = self->make_response_promise<ClientResponse>();
  const bool early = needs_activation(m.payload);
  now_or_postponed(early, [this, promise, payload = std::move(m.payload)]() mutable {
    propose_for(promise, EntryKind::command, std::move(payload));
  });
  return promise;
}

caf::result<ClientResponse> RaftState::query(Query& m) {
  auto promise = self->make_response_promise<ClientResponse>();
  const bool early = needs_activation(m.payload);
  now_or_postponed(early, [this, promise, query = std::move(m)]() mutable {
    if (query.stale)
      stale_read_for(promise, std::move(query.payload));
    else
      read_for(promise, std::move(query.payload));
  });
  return promise;
}

caf::result<Index> RaftState::digest_marker() {
  auto promise = self->make_response_promise<Index>();
  if (forwards_admin()) {
    forward_admin(promise, encode_request({{{Bytes::copy_of("raft.digest")}}}), true);
    return promise;
  }
  read_clocks();
  propose_for(promise, EntryKind::digest, {});
  schedule_drive();
  return promise;
}

void RaftState::propose_for(Origin origin, EntryKind kind, Bytes payload) {
  auto* slot = std::get_if<ClientSlot>(&origin);
  auto* writes = slot == nullptr ? nullptr : &writers[slot->client];
  if (writes != nullptr)
    ++writes->in_flight;
  if (kind == EntryKind::command && refuse_for_level(origin, payload))
    return;
  // An older member could not read the caller. A leader whose log lacks the activation has no users either.
  if (slot != nullptr && core->membership().feature_level < kFeatureLevel3)
    payload = payload.window(payload.view().substr(caller_bytes(payload.view())));
  auto index = core->propose(kind, std::move(payload));
  if (writes != nullptr && index)
    writes->last = *index;
  if (!index) {
    if (index.error() == raft::Refusal::overloaded)
      KIWI_MARK("write.refused_overloaded");
    if (index.error() == raft::Refusal::no_space)
      KIWI_MARK("write.refused_no_space");
    refuse(origin, refusal_of(index.error()));
    return;
  }
  if (slot != nullptr && slot->trace != nullptr)
    tracer->proposed(*index, slot->trace);
  wait_for(*index, std::move(origin));
}

void RaftState::wait_for(Index index, Origin origin) {
  // What an earlier leadership of this node left at or above it was cut from this log. Another node may still
  // have it, lead, and commit it: only a committed entry in its place would say that it was not done.
  while (!waiting.empty() && waiting.back().index >= index) {
    refuse(waiting.back().origin, AnswerKind::unknown);
    waiting.pop_back();
  }
  waiting.push_back(Waiting{index, core->term(), now_ticks, std::move(origin)});
}

void RaftState::write_ended(const ClientSlot& slot) {
  if (!slot.write)
    return;
  auto writes = writers.find(slot.client);
  KIWI_ASSERT(writes != writers.end() && writes->second.in_flight > 0, "a write ends once");
  if (--writes->second.in_flight == 0)
    writers.erase(writes);
}

void RaftState::read_for(Origin origin, Bytes payload, bool fast) {
  if (reading.size() >= core->options().max_pending_reads) {
    refuse(origin, AnswerKind::overloaded);
    return;
  }
  if (refuse_for_level(origin, payload))
    return;
  Index own_last;  // rule 13: a read waits for its connection's earlier writes
  if (auto* slot = std::get_if<ClientSlot>(&origin)) {
    if (auto writes = writers.find(slot->client); writes != writers.end())
      own_last = writes->second.last;
  }
  auto token = next_token++;
  if (auto accepted = core->read(token, own_last); !accepted) {
    refuse(origin, refusal_of(accepted.error()));
    return;
  }
  if (auto* trace = trace_of(origin))
    tracer->enter(*trace, CommandTracer::Step::read_index);
  reading.add(token, Reading{now_ticks, std::move(origin), std::move(payload), fast});
}

void RaftState::stale_read_for(Origin origin, Bytes payload) {
  if (core->removed() && core->role() != raft::Role::leader) {
    refuse(origin, AnswerKind::removed);
    return;
  }
  if (!core->has_cluster() || !core->caught_up_once()) {
    refuse(origin, options.cluster ? AnswerKind::loading : AnswerKind::no_cluster);
    return;
  }
  if (reading.size() >= core->options().max_pending_reads) {
    refuse(origin, AnswerKind::overloaded);
    return;
  }
  auto token = next_token++;
  const bool follows = core->role() != raft::Role::leader;
  stale_reads.push_back({token, now_ticks, follows ? core->last_log_id().index : Index()});
  reading.add(token, Reading{now_ticks, std::move(origin), std::move(payload)});
}

void RaftState::release_stale_reads(bool all) {
  constexpr std::uint64_t kMostTicks = 2;  // a leader that is idle tells of its last commit at its next tick
  std::vector<StateQuery> queries;
  for (; !stale_reads.empty(); stale_reads.pop_front()) {
    const auto& next = stale_reads.front();
    if (!all && core->handed_out() < next.at && core->leader() && now_ticks <= next.since_tick + kMostTicks)
      break;
    if (auto* found = reading.find(next.token))
      queries.push_back(StateQuery{next.token, 0, std::move(found->payload)});
  }
  if (!queries.empty())
    run_queries(std::move(queries), QueryKind::stale);
}

void RaftState::queries_answered(StateAnswers& m) {
  for (auto& a : m.answers) {
    if (a.deferred != nullptr) {
      if (reading.find(a.token) != nullptr)
        reader_pool.add(std::move(a.deferred), now_ticks);
      continue;
    }
    auto read = reading.take(a.token);
    if (!read)
      continue;  // given up meanwhile
    if (auto* trace = trace_of(read->origin))
      tracer->executed(*trace, "read");
    if (a.overloaded) {
      refuse(read->origin, AnswerKind::overloaded);
      continue;
    }
    ClientResponse response{m.applied, std::move(a.reply)};
    if (a.needs_tick_ms > applied_stamp_ms) {
      if (core->role() != raft::Role::leader && !is_forwarded(read->origin)) {
        refuse(read->origin, not_serving());
        continue;
      }
      KIWI_MARK("read.held");
      held.push_back(Held{a.needs_tick_ms, read->since_tick, std::move(read->origin), std::move(response),
                          std::move(a.script_calls)});
      if (core->role() == raft::Role::leader)
        propose_tick();
      else
        forwarder->want_tick();
    } else {
      answer(read->origin, std::move(response), std::move(a.script_calls));
    }
  }
  ask_readers();
}

void RaftState::release_held(std::uint64_t stamp_ms) {
  auto due =
      std::stable_partition(held.begin(), held.end(), [&](const Held& h) { return h.stamp_ms > stamp_ms; });
  if (due != held.end())
    KIWI_MARK("read.released");
  for (auto h = due; h != held.end(); ++h)
    answer(h->origin, std::move(h->response), std::move(h->script_calls));
  held.erase(due, held.end());
  if (!held.empty() && core->role() == raft::Role::leader)
    propose_tick();
}

RaftState::Outbox& RaftState::outbox_for(const ClientPort& port) {
  // Nearly always there is one port, that of the server.
  if (!outbox.empty() && outbox.back().port.id() == port.id())
    return outbox.back();
  auto [position, is_new] = outbox_of.try_emplace(port.id(), outbox.size());
  if (is_new)
    outbox.push_back(Outbox{port, {}});
  return outbox[position->second];
}

void RaftState::tell_listeners(const ApplyEffects& effects) {
  if (effects.concerns_clients())
    for (const auto& port : listeners) outbox_for(port).effects.append(effects);
}

void RaftState::attach_script_calls(const std::vector<AppliedScript>& scripts) {
  for (auto& box : outbox)
    for (auto& a : box.answers)
      if (const auto found = std::ranges::lower_bound(scripts, a.index, {}, &AppliedScript::index);
          found != scripts.end() && found->index == a.index)
        a.script_calls = found->calls;
}

void RaftState::answer(Origin& origin, ClientResponse response, std::shared_ptr<ScriptCalls> script_calls) {
  if (auto* slot = std::get_if<ClientSlot>(&origin)) {
    write_ended(*slot);
    if (slot->trace != nullptr)
      tracer->executed(*slot->trace, "apply");
    outbox_for(slot->port)
        .answers.push_back(Answer{slot->client,
                                  slot->slot,
                                  AnswerKind::done,
                                  std::move(response.reply),
                                  {},
                                  response.index,
                                  std::move(script_calls)});
  } else if (auto* promise = std::get_if<caf::typed_response_promise<ClientResponse>>(&origin)) {
    promise->deliver(std::move(response));
  } else if (auto* marker = std::get_if<caf::typed_response_promise<Index>>(&origin)) {
    marker->deliver(response.index);
  } else if (auto* admin_call = std::get_if<caf::typed_response_promise<AdminAnswer>>(&origin)) {
    AdminAnswer done;
    done.index = response.index;
    admin_call->deliver(std::move(done));
  } else if (std::holds_alternative<OwnTick>(origin)) {
    tick_in_flight = false;
  }
}

void RaftState::refuse(Origin& origin, AnswerKind kind) {
  if (auto* slot = std::get_if<ClientSlot>(&origin)) {
    if (kind == AnswerKind::unknown)
      KIWI_MARK("write.unknown");
    write_ended(*slot);
    if (slot->trace != nullptr)
      tracer->enter(*slot->trace, CommandTracer::Step::ended);
    auto leader = kind == AnswerKind::not_leader ? leader_address() : NodeAddress{};
    outbox_for(slot->port).answers.push_back(Answer{slot->client, slot->slot, kind, {}, std::move(leader)});
  } else if (auto* promise = std::get_if<caf::typed_response_promise<ClientResponse>>(&origin)) {
    promise->deliver(to_caf_error(kind, leader_address()));
  } else if (auto* marker = std::get_if<caf::typed_response_promise<Index>>(&origin)) {
    marker->deliver(to_caf_error(kind, leader_address()));
  } else if (auto* admin_call = std::get_if<caf::typed_response_promise<AdminAnswer>>(&origin)) {
    AdminAnswer no;
    no.kind = kind;
    no.leader = kind == AnswerKind::not_leader ? leader_address() : NodeAddress{};
    admin_call->deliver(std::move(no));
  } else if (std::holds_alternative<OwnTick>(origin)) {
    tick_in_flight = false;
  }
}

AnswerKind RaftState::not_serving() const {
  if (stopping)
    return AnswerKind::stopping;
  if (!core->has_cluster() && !options.cluster)
    return AnswerKind::no_cluster;
  if (core->removed())
    return AnswerKind::removed;
  auto leader = core->leader();
  const bool known = leader && leader != options.id && leader_address().raft_port != 0;
  return known ? AnswerKind::not_leader : AnswerKind::no_leader;
}

AnswerKind RaftState::refusal_of(raft::Refusal refusal) const {
  switch (refusal) {
    case raft::Refusal::overloaded:
      return AnswerKind::overloaded;
    case raft::Refusal::too_large:
      return AnswerKind::too_large;
    case raft::Refusal::handing_over:
      return AnswerKind::handing_over;
    case raft::Refusal::no_space:
      return AnswerKind::no_space;
    case raft::Refusal::not_leader:
    case raft::Refusal::not_known_to_all:
      break;
  }
  return not_serving();
}

NodeAddress RaftState::leader_address() const {
  if (const auto* member = core->membership().find(core->leader()))
    return member->address;
  // It leads by a membership that this log does not hold yet.
  auto link = links.find(core->leader());
  return link != links.end() ? link->second.address : NodeAddress{};
}

void RaftState::give_up_old() {
  const std::uint64_t limit = options.request_timeout_ms / options.tick_ms + 1;
  auto old = [&](std::uint64_t since) { return since + limit < now_ticks; };
  auto forget = [&](Waiting& w) {
    auto origin = std::exchange(w.origin, std::monostate{});
    KIWI_MARK("write.timed_out");
    refuse(origin, KIWI_MUTANT(timeout_called_refusal) ? AnswerKind::overloaded : AnswerKind::unknown);
  };
  for (auto& batch : applying)
    for (auto& [i, w] : batch.waiting)
      if (old(w.since_tick))
        forget(w);
  for (auto& w : waiting) {
    if (!old(w.since_tick))
      break;
    forget(w);
  }
  while (!reading.empty() && old(reading.oldest().since_tick)) {
    auto read = reading.take_oldest();
    refuse(read.origin, AnswerKind::no_leader);  // reads have no effect: surely not done
  }
  reader_pool.drop_added_before(now_ticks - std::min(now_ticks, limit));
  auto late =
      std::stable_partition(held.begin(), held.end(), [&](const Held& h) { return !old(h.since_tick); });
  for (auto h = late; h != held.end(); ++h) refuse(h->origin, AnswerKind::no_leader);
  held.erase(late, held.end());
}

void RaftState::lost_leadership() {
  if (tracer)
    tracer->lost_leadership();
  // What is committed will be applied here, and its reply is true; apply() compares terms. The rest is
  // unknown.
  // After a transfer the successor has all of it, and commits it within an election: then it is known here.
  // So too when this node was removed and hands over by itself; its successor goes on replicating to it.
  const bool handed_over = !transfers.empty() || !core->membership().is_voter(options.id);
  while (!waiting.empty() && waiting.back().index > core->commit() && !handed_over) {
    if (KIWI_MUTANT(answer_by_index))
      break;
    if (!KIWI_MUTANT(waiters_dropped))
      refuse(waiting.back().origin,
             KIWI_MUTANT(lost_leadership_as_refusal) ? not_serving() : AnswerKind::unknown);
    waiting.pop_back();
  }
  for (auto& h : std::exchange(held, {}))
    if (is_forwarded(h.origin))
      held.push_back(std::move(h));
    else
      refuse(h.origin, not_serving());
}

void RaftState::give_up_all(AnswerKind writes, AnswerKind reads) {
  for (auto& batch : std::exchange(applying, {}))
    for (auto& [i, w] : batch.waiting) refuse(w.origin, writes);
  for (auto& w : std::exchange(waiting, {})) refuse(w.origin, writes);
  while (!reading.empty()) {
    auto read = reading.take_oldest();
    refuse(read.origin, reads);
  }
  stale_reads.clear();
  for (auto& h : std::exchange(held, {})) refuse(h.origin, reads);
}

bool RaftState::deliver_answers() {
  const auto sent_us = outbox.empty() ? 0 : now_us();
  bool followed_up = false;
  for (auto& box : outbox) {
    followed_up = followed_up || (box.port.id() == follow_up_port && !box.answers.empty());
    self->send(box.port, Answers{std::move(box.answers), sent_us, std::move(box.effects)});
  }
  outbox.clear();
  outbox_of.clear();
  return followed_up;
}

}  // namespace kiwi
