#include "actors/clients/client_connection.hpp"

#include <algorithm>

#include "actors/replica_errors.hpp"
#include "messages/assert.hpp"
#include "messages/fault_points.hpp"
#include "server/raft_commands.hpp"

namespace kiwi {

namespace {
// Replies of all commands in flight of one connection may weigh about this much together.
constexpr std::uint64_t kReplyBudgetBytes = 32ull << 20;
// The transport holds a second copy of what the client does not take.
constexpr std::size_t kHandOver = 128 << 10;
// One command of up to this weight, with none before or behind it, waits for no turn: a health check, an
// operator, a client that does not pipeline. The limit of clients bounds these.
constexpr std::uint64_t kExemptWeight = 4 << 10;
// More input counts as this much in the order of turns: a large value must get its turn in time, too.
constexpr std::uint64_t kLongInputBytes = 16 << 10;

std::uint64_t admission_weight(const RedisCommand& command) {
  std::uint64_t weight = Admission::kCommandWeight;
  for (const auto& argument : command.args) weight += argument.size();
  return weight;
}
}  // namespace

ClientConnection::ClientConnection(ClientTransport& transport, std::shared_ptr<RedisShared> shared,
                                   ConnectionFacts facts)
    : transport_(transport),
      shared_(std::move(shared)),
      session_(shared_->registry, shared_->options.environment, std::move(facts), transport.now_ms()),
      parser_(shared_->options.limits) {}

ClientConnection::~ClientConnection() {
  shared_->admission.release(weight_);
  if (waits_for_turn())
    shared_->admission.leave(ticket_);
}

void ClientConnection::received(std::string_view bytes) {
  shared_->registry->totals().input_bytes += bytes.size();
  if (closing_)
    return;
  if (const auto& stages = shared_->options.stages)
    read_us_ = stages->now();
  parser_.feed(bytes);
  pump();
  read_us_ = 0;
}

void ClientConnection::pump() {
  if (std::exchange(pumping_, true))
    return;
  for (bool waiting = true; waiting;) {
    take_commands();
    submit();
    if (parser_.error() && !closing_ && !full()) {
      ++shared_->registry->totals().protocol_errors;
      slots_.emplace_back();
      slots_.back().version = session_.version();
      fill(first_slot_ + slots_.size() - 1, Reply::error("ERR " + *parser_.error()), true);
    }
    waiting = full() && !closing_;
    if (waiting)
      KIWI_MARK("client.paused");
    write_ready();
    // What was ready has left, perhaps all of it: then nothing else would bring this connection back to the
    // commands that wait in the parser.
    waiting = waiting && !full();
  }
  pumping_ = false;
  if (full()) {
    if (replies_wait())
      transport_.replies_wait();
    return;
  }
  if (input_over_ && slots_.empty() && unsent() == 0)
    transport_.end();
  else
    transport_.room();
}

void ClientConnection::take_commands() {
  auto terms = turn_;
  while (!full()) {
    auto command = next_ ? std::exchange(next_, std::nullopt) : parser_.next();
    if (!command)
      return;
    if (!terms)
      terms = ask_admission(*command);
    if (terms)
      execute(*command, *terms);
    else
      next_ = std::move(command);
  }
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

void ClientConnection::input_over() {
  input_over_ = true;
  pump();
}

void ClientConnection::stop() {
  closing_ = true;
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

template <class Expected, class MakeReply>
void ClientConnection::ask(const ReplicaQuestion& question, std::uint64_t slot, MakeReply make_reply) {
  transport_.ask(question, [this, slot, make_reply](const ReplicaAnswer& answer) {
    if (auto* error = std::get_if<caf::error>(&answer))
      fill(slot, refusal_of(slot, *error));
    else
      fill(slot, make_reply(std::get<Expected>(answer)));
    pump();
  });
}

void ClientConnection::ask_node(const RedisCommand& command, std::uint64_t slot, RespVersion version,
                                NeedStatus need) {
  ask<StatusPtr>(StatusRequest{need.with_stats}, slot,
                 [this, command, version, need](const StatusPtr& status) {
                   auto reply = session_.answer(command, version, *status, process_figures(need));
                   count_error(reply);
                   return reply;
                 });
}

ProcessFigures ClientConnection::process_figures(NeedStatus need) const {
  const auto& options = shared_->options;
  auto figures = need.with_stats ? options.process() : ProcessFigures{};
  if (need.with_heap && options.allocated_bytes)
    figures.allocated_bytes = options.allocated_bytes();
  return figures;
}

void ClientConnection::init_cluster(std::uint64_t slot) {
  transport_.ask(Bootstrap{}, [this, slot](const ReplicaAnswer& answer) {
    if (auto* error = std::get_if<caf::error>(&answer))
      fill(slot, *error == caf::sec::runtime_error ? already_in_cluster()
                                                   : init_cluster_reply(transport_.render(*error)));
    else
      fill(slot, init_cluster_reply({}));
    pump();
  });
}

void ClientConnection::make_snapshot(std::uint64_t slot) {
  transport_.ask(BuildSnapshot{}, [this, slot](const ReplicaAnswer& answer) {
    if (auto* manifest = std::get_if<SnapshotManifest>(&answer))
      fill(slot, snapshot_reply(*manifest));
    else
      fill(slot, snapshot_failed(transport_.render(std::get<caf::error>(answer))));
    pump();
  });
}

/// Asked six times for a command, so without a division.
bool ClientConnection::has_enough_in_flight() const {
  const std::uint64_t commands = slots_.size();
  return commands >= shared_->options.max_in_flight ||
         (commands > 0 && (commands + 1) * (reply_estimate_ + 1) > kReplyBudgetBytes);
}

bool ClientConnection::full() const {
  return closing_ || waits_for_turn() || has_enough_in_flight() ||
         unsent() >= shared_->options.max_unsent_bytes;
}

void ClientConnection::note_reply_size(std::uint64_t bytes) {
  reply_estimate_ = std::max(bytes, reply_estimate_ - reply_estimate_ / 8);
}

void ClientConnection::execute(const RedisCommand& command, Terms terms) {
  auto step = session_.handle(command, transport_.now_ms());
  auto slot = first_slot_ + slots_.size();
  slots_.emplace_back();
  slots_.back().version = session_.version();
  if (auto* submit = std::get_if<SubmitCommand>(&step)) {
    slots_.back().key_slot = submit->slot;
    if (terms == Terms::refused) {
      ++shared_->registry->totals().admission_refusals;
      refuse(slot, AnswerKind::overloaded, {});
      return;
    }
    if (terms == Terms::charged)
      charge(slots_.back(), command);
    shared_->requests.add(session_.id(), slot, submit->mode, command, submit->fast, session_.info().database);
    requests_made_ = true;
    return;
  }
  if (auto* now = std::get_if<ReplyNow>(&step)) {
    fill(slot, std::move(now->reply), now->close);
    return;
  }
  if (std::holds_alternative<HttpRequest>(step)) {
    slots_.pop_back();
    close_on_http();
    return;
  }
  submit();  // what the node is asked now comes after what was sent before
  if (auto* need = std::get_if<NeedStatus>(&step))
    ask_node(command, slot, session_.version(), *need);
  else if (std::holds_alternative<InitCluster>(step))
    init_cluster(slot);
  else if (std::holds_alternative<PutDigestMarker>(step))
    ask<Index>(DigestMarker{}, slot, [](const Index& index) { return digest_marker_reply(index); });
  else if (std::holds_alternative<MakeSnapshot>(step))
    make_snapshot(slot);
  else if (auto* admin = std::get_if<AskAdmin>(&step))
    ask<AdminAnswer>(admin->call, slot, [this, spec = admin->spec, call = admin->call](AdminAnswer answer) {
      answer.leader = session_.announced(answer.leader);
      auto reply = admin_reply(*spec, call, answer);
      count_error(reply);
      return reply;
    });
  else if (auto* get = std::get_if<GetDigest>(&step))
    ask<DigestAnswer>(DigestRequest{get->index}, slot, [](const DigestAnswer& a) {
      return digest_reply(a.found ? std::optional(a.digest) : std::nullopt);
    });
}

void ClientConnection::close_on_http() {
  closing_ = true;
  ++shared_->registry->totals().protocol_errors;
  if (const auto& log = shared_->options.log)
    log->warn("event=client_sent_http client={} addr={} help=\"a web page may be attacking this port\"", id(),
              session_.info().address);
}

void ClientConnection::answered(Answer& answer) {
  if (answer.kind == AnswerKind::done) {
    count_error(answer.reply);
    fill(answer.slot, std::move(answer.reply));
  } else {
    refuse(answer.slot, answer.kind, answer.leader);
  }
}

void ClientConnection::count_error(const Reply& reply) {
  if (reply.is_error())
    ++shared_->registry->totals().error_replies;
}

void ClientConnection::fill(std::uint64_t slot, Reply reply, bool close) {
  if (slot < first_slot_ || slot - first_slot_ >= slots_.size())
    return;
  auto& s = slots_[slot - first_slot_];
  KIWI_ASSERT(!s.done, "each command is answered once");
  weight_ -= s.weight;
  shared_->admission.release(s.weight);
  s.done = true;
  s.close = close;
  s.reply = std::move(reply);
  if (close)
    closing_ = true;  // nothing behind it is looked at
}

void ClientConnection::refuse(std::uint64_t slot, AnswerKind kind, const NodeAddress& leader) {
  if (slot < first_slot_ || slot - first_slot_ >= slots_.size())
    return;
  ++shared_->registry->totals().error_replies;
  fill(slot, refusal(kind, session_.announced(leader), slots_[slot - first_slot_].key_slot));
}

Reply ClientConnection::refusal_of(std::uint64_t slot, const caf::error& error) {
  ++shared_->registry->totals().error_replies;
  auto key_slot = slot < first_slot_ ? std::uint16_t{0} : slots_[slot - first_slot_].key_slot;
  return refusal(answer_kind_of(error), session_.announced(leader_of(error)), key_slot);
}

void ClientConnection::write_ready() {
  const bool borrows = out_.empty() && !slots_.empty() && slots_.front().done;
  if (borrows)
    std::swap(out_, shared_->reply_buffer);
  bool close = false;
  while (!slots_.empty() && slots_.front().done && !close) {
    if (KIWI_MUTANT(reply_to_next) && slots_.size() > 1 && slots_[1].done)
      std::swap(slots_[0], slots_[1]);
    auto& s = slots_.front();
    auto before = out_.size();
    write_reply(s.reply, s.version, out_.back());
    note_reply_size(out_.size() - before);
    shared_->registry->totals().output_bytes += out_.size() - before;
    close = s.close;
    slots_.pop_front();
    ++first_slot_;
  }
  auto& info = session_.info();
  info.waiting_replies = slots_.size();
  info.query_buffer_bytes = parser_.buffered_bytes();
  hand_over();
  if (borrows && out_.empty())
    std::swap(out_, shared_->reply_buffer);
  info.reply_buffer_bytes = unsent();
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
  session_.info().reply_buffer_bytes = unsent();
  if (last_written_) {
    if (unsent() == 0)
      transport_.end();
    return;
  }
  pump();
}

}  // namespace kiwi
