#include "actors/raft_core/command_tracer.hpp"

#include <algorithm>

namespace kiwi {

void CommandTracer::enter(TracedCommand& command, Step step, std::uint64_t at_us) {
  if (command.step == step || command.step == Step::ended)
    return;
  const auto& parent = command.parent;
  at_us = std::max(at_us, command.since_us);
  if (command.step == Step::forward)
    spans_->add({{parent.trace_high, parent.trace_low, command.forward_span},
                 parent.span,
                 "forward",
                 command.since_us,
                 at_us,
                 Span::Kind::client});
  else if (command.step < Step::forward)
    spans_->add_child(parent, command.step == Step::queue ? "queue" : "read index", command.since_us, at_us);
  if (step == Step::forward)
    command.forward_span = spans_->new_id();
  command.step = step;
  command.since_us = at_us;
}

void CommandTracer::handed_to_log(Index last) {
  for (; !unwritten_.empty() && unwritten_.front().index <= last; unwritten_.pop_front()) {
    auto& entry = unwritten_.front();
    entry.handed_us = clock_->now();
    enter(*entry.command, Step::in_log, entry.handed_us);
    unsynced_.push_back(entry);
    uncommitted_.push_back(entry);
  }
}

void CommandTracer::synced(Index last) {
  for (; !unsynced_.empty() && unsynced_.front().index <= last; unsynced_.pop_front())
    spans_->add_child(unsynced_.front().command->parent, "log sync", unsynced_.front().handed_us,
                      clock_->now());
}

void CommandTracer::committed(Index commit, const Membership& membership) {
  const bool alone = membership.voters.size() == 1 && membership.outgoing_voters.empty();
  for (; !uncommitted_.empty() && uncommitted_.front().index <= commit; uncommitted_.pop_front())
    if (const auto& entry = uncommitted_.front(); !alone)
      spans_->add_child(entry.command->parent, "replication", entry.handed_us, clock_->now());
}

void CommandTracer::lost_leadership() {
  unwritten_.clear();
  unsynced_.clear();
  uncommitted_.clear();
}

void CommandTracer::executed(TracedCommand& command, const char* span) {
  if (command.step == Step::ended)
    return;
  enter(command, Step::ended, machine_call_.first);
  spans_->add_child(command.parent, span, machine_call_.first, machine_call_.second);
}

void CommandTracer::forwarding(std::vector<Forwarder::Sampled> commands, ForwardRequest& request,
                               bool to_self) {
  // Keeps the request well below what the queue to a peer holds.
  constexpr std::size_t kMostTraces = 4096;
  if (to_self) {
    own_ = std::move(commands);
    return;
  }
  for (const auto& [write, command] : commands) {
    enter(*command, Step::forward);
    if (request.traces.size() < kMostTraces)
      request.traces.push_back(
          {write, {command->parent.trace_high, command->parent.trace_low, command->forward_span}});
  }
}

std::vector<CommandTracer::Traced> CommandTracer::served(const ForwardRequest& request, Index first,
                                                         Index last) {
  auto commands = std::exchange(own_, {});
  for (const auto& [write, parent] : request.traces) {
    const auto step = write == ForwardedTrace::kRead ? Step::read_index : Step::queue;
    commands.push_back({write, std::make_shared<TracedCommand>(TracedCommand{parent, clock_->now(), step})});
  }
  std::vector<Traced> reads;
  for (auto& [write, command] : commands) {
    if (first + write <= last) {
      proposed(first + write, std::move(command));
    } else if (write == ForwardedTrace::kRead) {
      enter(*command, Step::read_index);
      reads.push_back(std::move(command));
    }
  }
  return reads;
}

}  // namespace kiwi
