// A connection and its user: what it waits for, what it learns from answers, and when it must go.

#include <utility>

#include "actors/clients/client_connection.hpp"
#include "statemachine/commands/acl/access.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

void ClientConnection::await_users(std::uint64_t slot, const RedisCommand& command, Terms terms) {
  // Never refused: the command must reach its session again, which may have to fail a transaction.
  send(slot, read_barrier_request(), {.mode = CommandMode::read, .any_node = true},
       terms == Terms::refused ? Terms::exempt : terms);
  hold_until(slot);
  // Whatever the answer: without a leader the node's copy is the best there is.
  sequels_[slot] = [this, slot, command, terms](const Answer&) { resume_command(slot, command, terms); };
}

void ClientConnection::resume_command(std::uint64_t slot, const RedisCommand& command, Terms terms) {
  auto step = session_.resume(command, transport_.now_ms());
  auto& own = *find_slot(slot);
  release(own);
  own.version = session_.version();
  own.silent = session_.silent();
  held_by_ = kNoSlot;
  begin_call(own);
  take_step(slot, command, step, terms);
  keep_arguments(slot, command);
}

bool ClientConnection::may_be_forwarded(const Step& step) const {
  if (!shared_->options.environment->forwards)
    return false;
  const auto* admin = std::get_if<AskAdmin>(&step);
  return admin != nullptr ? admin->call.what != AdminCall::What::join
                          : std::holds_alternative<PutDigestMarker>(step);
}

void ClientConnection::check_and_forward(std::uint64_t slot, const RedisCommand& command, const Step& step,
                                         Terms terms) {
  if (!send(slot, read_barrier_request(), {.mode = CommandMode::read}, terms))
    return;
  hold_until(slot);
  // An error in the reply does not count: below feature level 3 there are neither barriers nor users.
  sequels_[slot] = [this, slot, command, step, terms](Answer& answer) {
    if (answer.kind != AnswerKind::done)
      pass_on(answer);
    else if (auto denied = session_.check_again(command, false, transport_.now_ms()))
      take_step(slot, command, *denied, terms);
    else
      take_node_step(slot, command, step);
  };
}

void ClientConnection::note_access(const Slot& slot, Answer& answer) {
  if (has_denial(answer.reply))
    session_.log_denial(take_denial(answer.reply), info().user, transport_.now_ms());
  if (slot.provisional_login != 0 && answer.kind == AnswerKind::done && !answer.reply.is_error())
    session_.login().confirm(slot.provisional_login);
}

void ClientConnection::review_login() {
  // A request in flight may confirm the login, and may be the very one that has changed the password.
  const bool listens = info().subscribed() || info().monitor || info().blocked;
  review_due_ = session_.login().provisional() != 0 && !slots_.empty() && !listens;
  if (review_due_ || closing_ || session_.may_stay())
    return;
  closing_ = true;
  unblock(std::nullopt);
  write_ready();
}

}  // namespace kiwi
