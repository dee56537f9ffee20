// A connection as a subscriber: its subscriptions, and pushes among its replies.

#include <algorithm>
#include <utility>

#include "actors/clients/client_connection.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

namespace {
// Output that one subscriber has not taken: Redis' limit.
constexpr std::uint64_t kSubscriberOutputBytes = 32u << 20;
// The same while all together have more than RedisOptions::total_subscriber_bytes.
constexpr std::uint64_t kSmallSubscriberOutputBytes = 128u << 10;
}  // namespace

void ClientConnection::subscribe(std::uint64_t slot, Subscribe step, Terms terms) {
  // Without the barrier a node that is still catching up would deliver old messages.
  if (!send(slot, read_barrier_request(), {.mode = CommandMode::read, .any_node = true}, terms))
    return;
  shared_->group.set_subscriber(id(), true);
  hold_until(slot);
  sequels_[slot] = [this, slot, wanted = std::move(step)](Answer& answer) {
    if (answer.kind == AnswerKind::done && !answer.reply.is_error()) {
      auto confirmed = session_.subscribe(wanted, answer.index);
      if (confirmed)
        return confirm(slot, *confirmed);
      answer.reply = std::move(confirmed.error());
    }
    shared_->group.set_subscriber(id(), info().subscribed());
    pass_on(answer);
  };
}

void ClientConnection::confirm(std::uint64_t slot, const Confirm& step) {
  shared_->group.set_subscriber(id(), info().subscribed());
  for (const auto& reply : step.pushes) push(slot, reply);
  find_slot(slot)->silent = true;
  fill(slot, Reply::nil());
}

bool ClientConnection::deliver(const Reply& message) {
  if (closing_)
    return true;
  const auto output = unsent() + push_bytes_ + weight_bytes(message);
  auto& total = shared_->subscriber_output_bytes;
  const bool all_have_much = total > shared_->options.total_subscriber_bytes;
  if (output > (all_have_much ? kSmallSubscriberOutputBytes : kSubscriberOutputBytes))
    return false;
  // Only the last command can be blocked, and messages do not wait for that.
  const bool overtakes = !slots_.empty() && !slots_.back().done;
  push(first_slot_ + slots_.size() - (overtakes ? 1 : 0), message);
  total += output - std::exchange(counted_output_, output);
  return true;
}

void ClientConnection::push(std::uint64_t before_slot, const Reply& reply) {
  auto& bytes = pushes_[before_slot];
  const auto size = bytes.size();
  write_reply(reply, session_.version(), bytes);
  push_bytes_ += bytes.size() - size;
}

void ClientConnection::write_pushes() {
  if (pushes_.empty() || pushes_.begin()->first != first_slot_)
    return;
  const auto bytes = std::move(pushes_.extract(pushes_.begin()).mapped());
  push_bytes_ -= bytes.size();
  shared_->registry->totals().output_bytes += bytes.size();
  out_.push(bytes);
}

void ClientConnection::note_output() {
  const auto output = unsent() + push_bytes_;
  info().reply_buffer_bytes = output;
  const auto taken = counted_output_ - std::min(counted_output_, output);
  counted_output_ -= taken;
  shared_->subscriber_output_bytes -= taken;
}

}  // namespace kiwi
