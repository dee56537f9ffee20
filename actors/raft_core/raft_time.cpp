// The entries that a leader proposes only to carry time into the log, and its timer for overlapping rounds.

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "messages/fault_points.hpp"

namespace kiwi {
namespace {

/// About a thousand keys of the Redis machine: a client's command waits a few milliseconds for them.
constexpr std::uint32_t kMostBulkTicks = 64;

}  // namespace

void RaftState::keep_time() {
  if (!core->leader_ready())
    return;
  if (next_deadline_ms != 0 && core->agreed_time_ms() >= next_deadline_ms) {
    if (waiting.empty())  // otherwise those entries carry the time
      propose_tick();
    return;
  }
  const bool was_ahead = std::exchange(time_is_ahead, core->clock_step_due());
  if (!time_is_ahead)
    return;
  if (!options.machine.steps_clock_back) {
    if (!was_ahead)
      options.log->warn("event=time_stands_still node={} until_ms={}", options.id.value,
                        core->agreed_time_ms());
    return;
  }
  // Whatever a read may have seen expired must be removed before the step.
  if (applied_stamp_ms < core->agreed_time_ms())
    return propose_tick();
  const auto index = core->step_clock_back();
  options.log->warn("event=clock_stepped_back node={} index={} by_ms={} to_ms={}", options.id.value,
                    index.value, core->counters().last_clock_step_ms, core->agreed_time_ms());
}

void RaftState::drain_expired() {
  const bool backlog = next_deadline_ms != 0 && next_deadline_ms <= applied_stamp_ms;
  if (!backlog || !options.machine.expires_in_slices || !core->leader_ready()) {
    bulk_ticks = 1;
  } else if (!tick_in_flight) {
    // Doubling wastes at most as many entries as were needed.
    bulk_ticks = std::min(2 * bulk_ticks, kMostBulkTicks);
    KIWI_MARK("key.ticks_in_bulk");
    propose_tick(bulk_ticks);
  }
}

void RaftState::propose_tick(std::uint32_t count) {
  if (tick_in_flight)
    return;
  Index last;
  for (; count > 0; --count) last = core->propose(EntryKind::tick, {}).value_or(last);
  if (!last)
    return;
  KIWI_MARK("key.tick_proposed");
  tick_in_flight = true;
  wait_for(last, OwnTick{});
  schedule_drive();
}

void RaftState::schedule_overlap() {
  const auto due_us = core->overlap_due_us();
  if (!due_us)
    return;
  const auto steady_us = options.steady_clock_us();
  if (steady_us < overlap_timer_us && overlap_timer_us <= *due_us)
    return;
  overlap_timer_us = std::max(*due_us, steady_us);
  self->delayed_send(self, std::chrono::microseconds(overlap_timer_us - steady_us), OverlapAtom::value);
}

}  // namespace kiwi
