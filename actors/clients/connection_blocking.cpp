// A connection within a blocking command. Whatever ends the wait first awaits the attempt in flight, so that
// no element is popped for a client that is told nil.

#include <utility>

#include "actors/clients/client_connection.hpp"
#include "messages/fault_points.hpp"

namespace kiwi {

namespace {

/// The attempt did nothing, and the cause passes by itself.
bool is_worth_retrying(AnswerKind kind) {
  return kind == AnswerKind::not_leader || kind == AnswerKind::no_leader || kind == AnswerKind::overloaded ||
         kind == AnswerKind::handing_over || kind == AnswerKind::loading;
}

}  // namespace

void ClientConnection::block(std::uint64_t slot, Block step, Terms terms) {
  if (!send(slot, step.command.first_attempt(), step.route, terms))
    return;
  const auto timeout = step.command.timeout_ms();
  // The clock is rounded down, and no timeout may come early.
  const auto deadline = timeout == 0 ? std::nullopt : std::optional(transport_.now_ms() + timeout + 1);
  const auto keys = step.command.key_ids();
  auto blocked = std::make_unique<Blocked>(Blocked{std::move(step.command), step.route.mode, slot});
  blocked->ticket = shared_->group.waiters().add(id(), blocked->command.type(), keys, deadline);
  blocked_ = std::move(blocked);
  hold_until(slot);
}

void ClientConnection::attempt(std::size_t key) {
  discount_blocked_time();
  // The client was accepted here, so it is served here whoever leads by now.
  send(blocked_->slot, blocked_->command.attempt_on(key), {.mode = blocked_->mode, .any_node = true},
       Terms::exempt);
  submit();
}

void ClientConnection::attempt_answered(Answer& answer) {
  auto& waiters = shared_->group.waiters();
  const bool first = !std::exchange(info().blocked, true);
  release(*find_slot(blocked_->slot));
  if (answer.kind == AnswerKind::done) {
    auto& command = blocked_->command;
    if (auto reply = first ? command.after_first_attempt(std::move(answer.reply))
                           : command.after_later_attempt(std::move(answer.reply)))
      return end_blocking(std::move(*reply));
    waiters.found_nothing(blocked_->ticket);
  } else if (!first && is_worth_retrying(answer.kind)) {
    waiters.rejected(blocked_->ticket, transport_.now_ms());
  } else {
    return end_blocking(refusal_at(blocked_->slot, answer.kind, answer.leader));
  }
  blocked_->idle_since_us = answered_us_ != 0 ? answered_us_ : shared_->now_us();
  if (blocked_->ending)
    end_wait();
}

bool ClientConnection::unblock(std::optional<Reply> reply) {
  if (!waits_for_keys())
    return false;
  blocked_->ending = true;
  blocked_->last_reply = std::move(reply);
  if (!shared_->group.waiters().attempting(blocked_->ticket) || KIWI_MUTANT(popped_after_timeout))
    end_wait();
  return true;
}

void ClientConnection::peer_closed() {
  if (unblock(std::nullopt))
    pump();
}

void ClientConnection::end_wait() {
  discount_blocked_time();
  if (!blocked_->last_reply) {
    find_slot(blocked_->slot)->silent = true;
    closing_ = true;
  }
  end_blocking(blocked_->last_reply.value_or(Reply::nil()));
}

void ClientConnection::end_blocking(Reply reply) {
  const auto blocked = std::move(blocked_);
  info().blocked = false;
  shared_->group.waiters().remove(blocked->ticket, !reply.is_error());
  fill(blocked->slot, std::move(reply));
}

}  // namespace kiwi
