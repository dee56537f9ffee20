#include "embedding/event_queues.hpp"

#include <algorithm>
#include <utility>

namespace kiwi {
namespace {

/// About what it takes in memory.
std::uint64_t event_bytes(const NodeEvent& event) {
  std::uint64_t bytes = sizeof event;
  if (const auto* entry = std::get_if<EntryApplied>(&event))
    bytes += entry->payload.size() + weight_bytes(entry->reply);
  if (const auto* change = std::get_if<MembershipChanged>(&event))
    bytes += change->membership.members.size() * 2 * sizeof(Member) +
             change->membership.removed.size() * sizeof(NodeId);
  return bytes;
}

bool is_wanted(const AddSubscriber& wanted, const NodeEvent& event) {
  if (std::holds_alternative<LeaderChanged>(event))
    return wanted.leadership;
  if (std::holds_alternative<MembershipChanged>(event))
    return wanted.membership;
  return wanted.entries || std::holds_alternative<EventsMissed>(event);
}

}  // namespace

void EventQueues::add(Key key, const AddSubscriber& wanted) {
  auto& queue = queues_[key] = Queue{wanted};
  if (!wanted.entries)
    append_state(queue);
  else if (entries_flow_)
    append_missed(queue);
  forget_unwanted();
}

void EventQueues::remove(Key key) {
  queues_.erase(key);
  forget_unwanted();
}

void EventQueues::forget_unwanted() {
  if (empty())
    *this = {};
  entries_flow_ = entries_flow_ && wants_entries();
}

bool EventQueues::wants_entries() const {
  return std::ranges::any_of(queues_, [](const auto& keyed) { return keyed.second.wanted.entries; });
}

void EventQueues::connect(Index handed_out, std::vector<NodeEvent> state) {
  if (!entries_flow_)
    last_entry_ = std::max(last_entry_, handed_out);
  for (auto& [key, queue] : queues_)
    if (interrupted_ || (queue.wanted.entries && !entries_flow_))
      push(queue, EventsMissed{});
  interrupted_ = false;
  entries_flow_ = wants_entries();
  // Otherwise `state` may be ahead of changes that are on their way.
  if (!std::exchange(connected_, true))
    for (auto& event : state) publish(std::move(event));
}

void EventQueues::disconnect() {
  if (!connected_)
    return;
  if (leader_)
    publish(LeaderChanged{leader_->term, NodeId(), {}, false});
  connected_ = entries_flow_ = false;
  interrupted_ = true;
}

void EventQueues::publish(NodeEvent event) {
  if (!connected_ || !note(event))
    return;
  for (auto& [key, queue] : queues_)
    if (is_wanted(queue.wanted, event))
      push(queue, event);
}

bool EventQueues::note(NodeEvent& event) {
  if (const auto* leader = std::get_if<LeaderChanged>(&event))
    return std::exchange(leader_, *leader) != *leader;
  if (const auto* change = std::get_if<MembershipChanged>(&event)) {
    if (membership_ && change->index <= membership_->index)
      return false;
    membership_ = *change;
  } else if (auto* entry = std::get_if<EntryApplied>(&event)) {
    if (!entries_flow_ || entry->index <= last_entry_)
      return false;
    last_entry_ = entry->index;
    entry->payload = Bytes::copy_of(entry->payload.view());  // a window would keep its whole buffer
  } else {
    last_entry_ = std::max(last_entry_, std::get<EventsMissed>(event).up_to);
  }
  return true;
}

/// Requires that `event` is noted: then append_missed() covers it.
void EventQueues::push(Queue& queue, const NodeEvent& event) const {
  const auto bytes = event_bytes(event);
  const bool overflows = !queue.events.empty() && queue.bytes + bytes > queue.wanted.max_queued_bytes;
  if (overflows)
    queue = Queue{queue.wanted};
  if (overflows || std::holds_alternative<EventsMissed>(event))
    return append_missed(queue);
  queue.events.push_back(event);
  queue.bytes += bytes;
}

void EventQueues::append_missed(Queue& queue) const {
  queue.bytes += event_bytes(queue.events.emplace_back(EventsMissed{last_entry_}));
  append_state(queue);
}

void EventQueues::append_state(Queue& queue) const {
  if (queue.wanted.leadership && leader_)
    queue.bytes += event_bytes(queue.events.emplace_back(*leader_));
  if (queue.wanted.membership && membership_)
    queue.bytes += event_bytes(queue.events.emplace_back(*membership_));
}

std::vector<NodeEvent> EventQueues::take(Key key) {
  auto& queue = queues_.at(key);
  queue.bytes = 0;
  return std::exchange(queue.events, {});
}

}  // namespace kiwi
