// This node's own address. RAFT.NODE ADDRESS changes it in the membership; the node listens there from its
// next start. If it was down meanwhile, only its command line knows, so it starts there on trial until its
// log agrees. That is safe: peers know a node by its instance id, not by its address.

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "actors/storage_errors.hpp"

namespace kiwi {

bool RaftState::watch_own_address() {
  constexpr std::uint64_t kTrialMs = 8000;
  const Member* own = core->membership().find(options.id);
  if (!options.address_on_trial) {
    const bool moved = own != nullptr && core->membership().has_moved(options.id);
    if (moved && std::exchange(logged_address, own->address) != own->address &&
        own->address != options.address)
      options.log->warn("event=address_changed node={} address={} help=\"restart this node to listen there\"",
                        options.id.value, to_string(own->address));
    return true;
  }
  if (own != nullptr && own->address == options.address) {
    options.address_on_trial = false;
    self->request(storage, caf::infinite, RecordAddress{options.address})
        .then(
            [this](const NodeAddress& address) {
              options.log->info("event=address_recorded node={} address={}", options.id.value,
                                to_string(address));
            },
            [this](const caf::error& e) { fail(e, StorageSubject::identity, StorageVerb::write); });
    return true;
  }
  // Catching up may take a snapshot, and any time.
  if (core->leader() && core->leader() != options.id && !core->caught_up_once())
    trial_since_tick = now_ticks;
  const auto limit = std::max(kTrialMs / options.tick_ms, 4 * std::uint64_t{options.raft.election_ticks_max});
  if (now_ticks - trial_since_tick <= limit)
    return true;
  const auto known =
      own != nullptr ? "the address " + to_string(own->address) : "that this node is no member";
  stop(to_caf_error(StorageError{
      StorageSubject::identity, StorageVerb::open, StorageKind::mismatch,
      "the data directory says " + known + ", the command line says " + to_string(options.address) +
          ", and no leader has confirmed that; RAFT.NODE ADDRESS changes an address",
      StorageOutcome::not_written}));
  return false;
}

}  // namespace kiwi
