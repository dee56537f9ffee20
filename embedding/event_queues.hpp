#pragma once

// What each subscriber of a node has yet to hear (kiwi/events.hpp). A value without IO: the replica's events
// go in, batches come out.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "kiwi/events.hpp"

namespace kiwi {

class EventQueues {
 public:
  using Key = std::uint64_t;

  /// Takes the place of what `key` had. `wanted.subscriber` is not looked at.
  void add(Key key, const AddSubscriber& wanted);
  void remove(Key key);
  bool empty() const { return queues_.empty(); }
  bool wants_entries() const;

  /// The replica reports what empty() and wants_entries() ask for now: the entries after `handed_out`, and
  /// the changes of `state`. Until then its events are ignored.
  void connect(Index handed_out, std::vector<NodeEvent> state);
  /// The replica is gone.
  void disconnect();
  void publish(NodeEvent event);

  /// Empties the queue of `key`.
  std::vector<NodeEvent> take(Key key);

 private:
  struct Queue {
    AddSubscriber wanted;
    std::vector<NodeEvent> events = {};
    std::uint64_t bytes = 0;
  };

  /// False: it says nothing new.
  bool note(NodeEvent& event);
  void push(Queue& queue, const NodeEvent& event) const;
  void append_state(Queue& queue) const;
  void append_missed(Queue& queue) const;
  void forget_unwanted();

  std::map<Key, Queue> queues_;
  bool connected_ = false;
  bool entries_flow_ = false;
  bool interrupted_ = false;  // by disconnect()
  std::optional<LeaderChanged> leader_;
  std::optional<MembershipChanged> membership_;
  /// Never goes back, though a replica that reopens its data applies entries again.
  Index last_entry_;
};

}  // namespace kiwi
