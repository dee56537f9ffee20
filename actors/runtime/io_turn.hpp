#pragma once

// CAF's IO loop asks the kernel for news of its sockets between any two actors that wake each other, a system
// call each time. A turn runs them without: the first one comes from the loop, those that it wakes run behind
// it, in the order in which they were woken, then those that they wake. What happens on the sockets meanwhile
// waits, so a turn ends after kMostResumes; the loop takes over what is left.

#include <caf/actor_control_block.hpp>
#include <caf/execution_unit.hpp>
#include <caf/intrusive_ptr.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/resumable.hpp>
#include <cstddef>
#include <vector>

namespace kiwi {

/// Lives on the stack of its IO thread while it runs. At most one at a time in a thread.
class IoTurn final : public caf::execution_unit {
 public:
  static constexpr std::size_t kMostResumes = 64;

  IoTurn(caf::io::network::multiplexer& loop, std::size_t throughput);
  ~IoTurn() override;  // what is left goes to the loop
  IoTurn(const IoTurn&) = delete;
  IoTurn& operator=(const IoTurn&) = delete;

  /// The turn that runs in this thread for that loop; null when there is none.
  static IoTurn* running(const caf::io::network::multiplexer& loop);

  /// Within a turn: `message` is enqueued once the running actor has returned, so its receiver runs behind
  /// all that this actor wakes, and finds together what was sent so together. Such messages keep their order
  /// among themselves only. Outside a turn: enqueued at once.
  static void send_last(caf::strong_actor_ptr receiver, caf::mailbox_element_ptr message,
                        caf::execution_unit* host);

  /// Runs all that was woken since the turn began.
  void run();

  void exec_later(caf::resumable* woken) override;  // takes over a reference

 private:
  void send_held_back();

  caf::io::network::multiplexer& loop_;
  std::size_t throughput_;  // messages per resume
  std::vector<caf::intrusive_ptr<caf::resumable>> woken_;
  std::size_t next_ = 0;
};

}  // namespace kiwi
