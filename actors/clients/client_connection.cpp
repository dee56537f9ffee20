#include "actors/clients/client_connection.hpp"

#include <algorithm>
#include <new>

#include "messages/assert.hpp"
#include "messages/fault_points.hpp"

namespace kiwi {

namespace {
// Replies of all commands in flight of one connection may weigh about this much together.
constexpr std::uint64_t kReplyBudgetBytes = 32ull << 20;
// The transport holds a second copy of what the client does not take.
constexpr std::size_t kHandOver = 128 << 10;
// More input counts as this much in the order of turns: a large value must get its turn in time, too.
constexpr std::uint64_t kLongInputBytes = 16 << 10;
// Replies that a client may leave here before it is authenticated.
constexpr std::size_t kUnauthenticatedReplies = 4;
constexpr std::uint64_t kUnauthenticatedReplyBytes = 1 << 10;

/// However many connections there are, each can pipeline short replies.
std::uint64_t reply_budget(const RedisShared& shared) {
  const std::uint64_t part =
      shared.options.total_reply_bytes / std::max<std::size_t>(shared.registry->size(), 1);
  return std::clamp<std::uint64_t>(part, kHandOver, kReplyBudgetBytes);
}
}  // namespace

std::uint64_t ClientConnection::admission_weight(const RedisCommand& command) {
  std::uint64_t weight = Admission::kCommandWeight;
  for (const auto& argument : command.args) weight += argument.size();
  return weight;
}

ClientConnection::ClientConnection(ClientTransport& transport, std::shared_ptr<RedisShared> shared,
                                   ConnectionFacts facts)
    : transport_(transport),
      shared_(std::move(shared)),
      instruments_(*shared_->options.environment->instruments),
      tracer_(shared_->options.environment->tracer.get()),
      session_(shared_->registry, shared_->options.environment, std::move(facts), transport.now_ms()),
      parser_(shared_->options.limits),
      reply_budget_(reply_budget(*shared_)) {
  shared_->group.join(id(), *this);
}

ClientConnection::~ClientConnection() {
  leave();
  shared_->subscriber_output_bytes -= counted_output_;
  shared_->admission.release(weight_);
  if (waits_for_turn())
    shared_->admission.leave(ticket_);
}

void ClientConnection::leave() {
  if (info().ended)
    return;
  closing_ = true;
  shared_->group.leave(id());
  try {
    exporting_.reset();
    const auto watcher = session_.end();
    if (blocked_ != nullptr && find_slot(blocked_->slot) != nullptr)
      discount_blocked_time();
    if (const auto blocked = std::move(blocked_))
      shared_->group.waiters().remove(blocked->ticket, false);
    end_watcher(watcher);
    end_traces(kNoSlot);
    finish_remaining_calls();
  } catch (const std::bad_alloc& cause) {
    log_failure(cause);  // the replicas drop a forgotten watcher when they need its space
  }
}

void ClientConnection::fail(const std::exception& cause) {
  log_failure(cause);
  transport_.end();
}

void ClientConnection::log_failure(const std::exception& cause) const {
  if (const auto& log = shared_->options.log)
    log->error("event=client_failed client={} cause=\"{}\"", id(), cause.what());
}

void ClientConnection::received(std::string_view bytes) {
  if (!closing_)
    parser_.feed(bytes);
  parsed(bytes.size());
}

void ClientConnection::parse(std::string_view bytes) {
  parser_.feed(bytes);
  parser_.parse_ahead();
}

void ClientConnection::parsed(std::size_t bytes) {
  shared_->registry->totals().input_bytes += bytes;
  if (closing_)
    return;
  read_us_ = shared_->now_us();
  info().query_buffer_bytes = parser_.buffered_bytes();
  pump();
  read_us_ = 0;
}

void ClientConnection::pump() {
  if (std::exchange(pumping_, true))
    return;
  reply_budget_ = reply_budget(*shared_);
  for (bool waiting = true; waiting;) {
    take_commands();
    submit();
    if (parser_.error() && !closing_ && !full()) {
      ++shared_->registry->totals().protocol_errors;
      fill(add_slot(false), Reply::error("ERR " + *parser_.error()), true);
    }
    waiting = full() && !closing_;
    if (waiting)
      KIWI_MARK("client.paused");
    write_ready();
    // What was ready has left, perhaps all of it: then nothing else would bring this connection back to the
    // commands that wait in the parser.
    waiting = waiting && !full();
  }
  if (review_due_)
    review_login();
  if (exporting_ != nullptr)
    continue_export();
  pumping_ = false;
  if (full()) {
    if (replies_wait())
      transport_.replies_wait();
    if (waits_for_keys())
      transport_.watch_for_close();
    return;
  }
  if (input_over_ && slots_.empty() && unsent() == 0)
    transport_.end();
  else
    transport_.room();
}

void ClientConnection::take_commands() {
  auto terms = turn_;
  // The wait for admission counts; that for the client to take replies, or for the end of a pause, does not.
  bool timed = turn_.has_value();
  while (!full()) {
    parser_.set_authenticated(authenticated());
    auto command = next_ ? std::exchange(next_, std::nullopt) : parser_.next();
    if (!command)
      return;
    if (!std::exchange(timed, true))
      began_us_ = read_us_ != 0 ? read_us_ : shared_->now_us();
    answered_us_ = 0;
    const bool paused = pauses_at(*command);
    if (!paused && !terms)
      terms = ask_admission(*command);
    if (paused || !terms) {
      next_ = std::move(command);
      return;
    }
    const auto sampled_us = tracer_ != nullptr && tracer_->sample() ? shared_->now_us() : 0;
    auto step = session_.handle(*command, transport_.now_ms());
    const auto slot = add_slot(session_.silent());
    begin_call(slots_.back());
    if (sampled_us != 0)
      begin_trace(slot, sampled_us);
    take_step(slot, *command, step, *terms);
    keep_arguments(slot, std::move(*command));
  }
}

bool ClientConnection::pauses_at(const RedisCommand& command) {
  const auto writes_only = shared_->group.pauses_writes_only(transport_.now_ms());
  if (!writes_only || (*writes_only && !session_.may_write(command)))
    return false;
  shared_->group.wait_for_unpause(id());
  info().paused = true;
  return true;
}

std::optional<ClientConnection::Terms> ClientConnection::ask_admission(const RedisCommand& first) {
  const auto weight = admission_weight(first);
  const auto behind = parser_.buffered_bytes();
  // Not charged either: many such connections would leave the others no turn.
  if (slots_.empty() && behind == 0 && weight <= kExemptWeight)
    return Terms::exempt;
  if (shared_->admission.open())
    return Terms::charged;
  ticket_ = shared_->admission.join(id(), std::min(weight + behind, kLongInputBytes), transport_.now_ms());
  ++shared_->registry->totals().admission_waits;
  return std::nullopt;
}

std::uint64_t ClientConnection::take_turn(Admission::Verdict verdict) {
  KIWI_ASSERT(waits_for_turn() && next_, "turns are for commands that wait");
  const auto before = admission_weight(*next_) + parser_.buffered_bytes();
  ticket_ = 0;
  turn_ = verdict == Admission::Verdict::admitted ? Terms::charged : Terms::refused;
  pump();
  turn_.reset();
  return before - parser_.buffered_bytes();
}

void ClientConnection::charge(Slot& slot, const RedisCommand& command) {
  slot.weight = admission_weight(command);
  weight_ += slot.weight;
  shared_->admission.charge(slot.weight);
}

void ClientConnection::release(Slot& slot) {
  weight_ -= slot.weight;
  shared_->admission.release(std::exchange(slot.weight, 0));
}

void ClientConnection::input_over() {
  input_over_ = true;
  pump();
}

void ClientConnection::stop() {
  closing_ = true;
  if (unblock(refusal(AnswerKind::stopping, {}, 0)))
    write_ready();
  if (slots_.empty())
    close_when_written();
  else
    transport_.give_up_after(shared_->options.drain_limit);
}

void ClientConnection::give_up() {
  transport_.hang_up();
  transport_.end();
}

void ClientConnection::close_when_written() {
  if (std::exchange(last_written_, true))
    return;
  if (unsent() == 0)
    transport_.end();
  else  // a client that takes nothing any more does not hold the connection for ever
    transport_.give_up_after(kStallLimit);
}

void ClientConnection::submit() {
  if (!std::exchange(requests_made_, false))
    return;
  if (read_us_ != 0)
    shared_->options.stages->record_since(Stage::parse, std::exchange(read_us_, 0));
  transport_.submit();
}

/// Asked six times for a command, so without a division.
bool ClientConnection::has_enough_in_flight() const {
  const std::uint64_t commands = slots_.size();
  return commands >= shared_->options.max_in_flight ||
         (commands > 0 && (commands + 1) * (reply_estimate_ + 1) > reply_budget_);
}

bool ClientConnection::full() const {
  return closing_ || waits_for_turn() || held_by_ != kNoSlot || session_.info().paused ||
         has_enough_in_flight() || has_enough_unsent() ||
         (!authenticated() &&
          (slots_.size() >= kUnauthenticatedReplies || unsent() >= kUnauthenticatedReplyBytes));
}

void ClientConnection::note_reply_size(std::uint64_t bytes) {
  reply_estimate_ = std::max(bytes, reply_estimate_ - reply_estimate_ / 8);
}

std::uint64_t ClientConnection::add_slot(bool silent) {
  auto& slot = slots_.emplace_back();
  slot.version = session_.version();
  slot.silent = silent;
  return first_slot_ + slots_.size() - 1;
}

ClientConnection::Slot* ClientConnection::find_slot(std::uint64_t slot) {
  return slot < first_slot_ || slot - first_slot_ >= slots_.size() ? nullptr : &slots_[slot - first_slot_];
}

bool ClientConnection::send(std::uint64_t slot, const RedisCommand& request, const SubmitCommand& route,
                            Terms terms) {
  auto& own = *find_slot(slot);
  own.key_slot = route.slot;
  if (terms == Terms::refused) {
    ++shared_->registry->totals().admission_refusals;
    Answer answer{id(), slot, AnswerKind::overloaded, {}, {}};
    pass_on(answer);
    return false;
  }
  if (terms == Terms::charged)
    charge(own, request);
  const auto& login = session_.login();
  own.provisional_login = route.mode == CommandMode::stale_read ? 0 : login.provisional();
  shared_->requests.add(id(), slot, route.mode, request, route.fast, info().database, route.any_node,
                        login.caller());
  if (own.traced)
    trace_request(slot);
  requests_made_ = true;
  return true;
}

void ClientConnection::answered(Answer& answer, std::uint64_t now_us) {
  const auto* slot = find_slot(answer.slot);
  if (slot == nullptr)
    return;
  note_access(*slot, answer);
  answered_us_ = now_us;
  if (answer.script_calls != nullptr)
    details_[answer.slot].scripts = std::move(answer.script_calls);
  if (blocked_ != nullptr && blocked_->slot == answer.slot)
    attempt_answered(answer);
  else if (const auto sequel = sequels_.extract(answer.slot))
    sequel.mapped()(answer);
  else
    pass_on(answer);
}

void ClientConnection::pass_on(Answer& answer) {
  if (answer.kind != AnswerKind::done)
    answer.reply = refusal_at(answer.slot, answer.kind, answer.leader);
  fill(answer.slot, std::move(answer.reply));
}

void ClientConnection::fill(std::uint64_t slot, Reply reply, bool close) {
  auto* s = find_slot(slot);
  if (s == nullptr)
    return;
  KIWI_ASSERT(!s->done, "each command is answered once");
  release(*s);
  if (s->traced)
    trace_reply(slot, reply);
  s->done = true;
  s->close = close;
  if (close)
    closing_ = true;  // nothing behind it is looked at
  if (held_by_ == slot)
    held_by_ = kNoSlot;
  if (const auto part = parts_.extract(slot))
    fill_part(part.mapped(), std::move(reply));
  else
    s->reply = std::move(reply);
}

Reply ClientConnection::refusal_at(std::uint64_t slot, AnswerKind kind, const NodeAddress& leader) {
  auto* s = find_slot(slot);
  if (s != nullptr && kind != AnswerKind::unknown)
    s->disposition = Disposition::rejected;
  return refusal(kind, session_.announced(leader), s == nullptr ? 0 : s->key_slot);
}

void ClientConnection::write_ready() {
  const bool borrows = out_.empty() && (!pushes_.empty() || (!slots_.empty() && slots_.front().done));
  if (borrows)
    std::swap(out_, shared_->reply_buffer);
  bool close = false;
  auto now_us = std::exchange(answered_us_, 0);
  for (write_pushes(); !slots_.empty() && slots_.front().done && !close; write_pushes()) {
    if (KIWI_MUTANT(reply_to_next) && slots_.size() > 1 && slots_[1].done)
      std::swap(slots_[0], slots_[1]);
    auto& s = slots_.front();
    if (now_us == 0)
      now_us = shared_->now_us();
    if (!info().ended)
      finish_call(s, first_slot_, now_us);
    auto before = out_.size();
    if (!s.silent)
      write_reply(s.reply, s.version, out_.back());
    note_reply_size(s.silent ? weight_bytes(s.reply) : out_.size() - before);
    shared_->registry->totals().output_bytes += out_.size() - before;
    close = s.close;
    slots_.pop_front();
    ++first_slot_;
  }
  auto& info = session_.info();
  if (info.blocked && !slots_.empty())
    show_blocked_call();
  info.waiting_replies = slots_.size();
  info.query_buffer_bytes = parser_.buffered_bytes();
  hand_over();
  if (!traces_.empty())
    end_traces(first_slot_);
  if (borrows && out_.empty())
    std::swap(out_, shared_->reply_buffer);
  note_output();
  if (close || (closing_ && slots_.empty())) {
    slots_.clear();
    close_when_written();
  }
}

void ClientConnection::hand_over() {
  while (!out_.empty() && with_transport_ < kHandOver) {
    const auto part = out_.front().substr(0, kHandOver - with_transport_);
    with_transport_ += part.size() - transport_.write(part);  // one write for all that is ready
    out_.pop(part.size());
  }
}

void ClientConnection::transferred(std::uint64_t written) {
  with_transport_ -= std::min(with_transport_, written);
  hand_over();
  note_output();
  if (last_written_) {
    if (unsent() == 0)
      transport_.end();
    return;
  }
  pump();
}

}  // namespace kiwi
