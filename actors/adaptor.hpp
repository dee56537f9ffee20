#pragma once

// The message router between the core's driver and the storage actors. It owns nothing but routes and the ids
// of outstanding requests: it stamps each request with the target's epoch and a sequence number, passes it
// on, and passes the answer back. What goes wrong below comes back as a StorageError, exactly once per
// request, also when the target, or the adaptor itself, dies with the request in hand (rules 3 and 12).
//
// Like CAF's own router, caf::actor_pool, it works in enqueue(), on the thread of whoever sends: the message
// gets another sender and id and goes on, without a copy, a mailbox or a wake-up. So calls of one sender to
// one storage actor stay in their order, and so do its answers. Only the order to stop goes through the
// mailbox.

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>

#include "actors/interfaces.hpp"
#include "actors/runtime/by_token.hpp"

namespace kiwi {

class Adaptor final : public caf::event_based_actor {
 public:
  Adaptor(caf::actor_config& config, const LogStoreActor& log, const StateMachineActor& machine,
          std::uint64_t epoch);

  /// Calls that are not answered yet, of StorageSubject::log or ::state_machine. Any thread.
  std::size_t outstanding(StorageSubject subject) const;

  // --- Called by CAF
  const char* name() const override { return "adaptor"; }
  using event_based_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* host) override;  // any thread
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;

 private:
  /// One line of StorageActor.
  struct CallKind;

  struct Caller {
    caf::strong_actor_ptr actor;  // null: anonymous
    caf::message_id response_id;
    const CallKind* kind = nullptr;

    void answer(caf::mailbox_element_ptr message, caf::execution_unit* host) const;
    void fail(const StorageError& error, caf::execution_unit* host) const;
    /// "Unavailable, outcome unknown", or the storage failure that `reason` is.
    void fail_as_gone(const caf::error& reason, caf::execution_unit* host) const;
  };

  /// One storage actor and what it still owes answers for.
  struct Route {
    const caf::actor_addr address;
    caf::strong_actor_ptr target;  // null: closed, for `reason`
    caf::error reason;
    /// By sequence number. Invariant: each is answered once, by who takes it out; empty once closed.
    ByToken<Caller> outstanding;
  };

  caf::behavior make_behavior() override;
  void route(const CallKind& kind, caf::mailbox_element_ptr call, caf::execution_unit* host);
  void route_back(caf::mailbox_element_ptr answer, caf::execution_unit* host);
  /// Nothing: it was answered before.
  std::optional<Caller> take_caller(std::uint64_t sequence);
  void target_down(const caf::down_msg& down, caf::execution_unit* host);
  /// Fails what `route` owes, and all later calls. True: it owed something.
  bool close(Route& route, const caf::error& reason, caf::execution_unit* host);

  const std::uint64_t epoch_;
  /// For what follows. Never held while a message is sent: a dead receiver answers from within enqueue().
  mutable std::mutex mutex_;
  Route log_;
  Route machine_;
  std::uint64_t sequence_ = 0;  // of the last call, which is its request id, too
};

/// `epoch` is the one both storage actors were spawned with.
StorageActor spawn_adaptor(caf::actor_system& system, const LogStoreActor& log,
                           const StateMachineActor& machine, std::uint64_t epoch);

}  // namespace kiwi
