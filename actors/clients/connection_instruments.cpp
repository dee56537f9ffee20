// What a connection tells the node's Instruments and its monitors of each command.

#include <algorithm>
#include <utility>

#include "actors/clients/client_connection.hpp"
#include "messages/codec.hpp"
#include "server/instruments/shown_command.hpp"
#include "statemachine/commands/acl/permissions.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/transaction/script_calls.hpp"

namespace kiwi {

namespace {

/// A larger command is not kept while it is in flight: it would keep its input buffer alive.
constexpr std::uint64_t kMaxKeptWeight = 16 << 10;

/// The login and the permissions are checked again when a command is applied.
bool is_denial(const Reply& reply) {
  return reply.is_error() &&
         (error_prefix(reply.text.view()) == "NOPERM" || reply.text.view() == kNoAuthError);
}

}  // namespace

void ClientConnection::begin_call(Slot& slot) {
  const auto& handled = session_.handled();
  slot.spec = handled.spec;
  slot.disposition = handled.disposition;
  slot.database = info().database;
  slot.monitored = shared_->group.has_monitors();
  slot.began_us = began_us_;
}

void ClientConnection::keep_arguments(std::uint64_t number, RedisCommand command) {
  auto* slot = find_slot(number);
  if (slot == nullptr || slot->disposition != Disposition::run)
    return;
  if (admission_weight(command) <= kMaxKeptWeight && blocked_ == nullptr) {
    slot->command = std::move(command);
    return;
  }
  if (!slot->monitored && !instruments_.logs_slow_commands())
    return;
  auto& detail = details_[number];
  detail.abbreviated = abbreviated(command);
  if (slot->monitored)
    detail.monitored = monitored_arguments(command);
}

void ClientConnection::finish_remaining_calls() {
  auto number = first_slot_;
  for (auto& slot : slots_) {
    if (const auto found = details_.find(number); !slot.done && found != details_.end())
      slot.reply.elements.resize(found->second.queued.size());  // of an EXEC
    if (slot.done || slot.disposition == Disposition::run)
      finish_call(slot, number, shared_->now_us());
    ++number;
  }
}

void ClientConnection::finish_call(Slot& slot, std::uint64_t number, std::uint64_t now_us) {
  const auto found = details_.empty() ? decltype(details_)::node_type() : details_.extract(number);
  const auto* detail = found.empty() ? nullptr : &found.mapped();
  const bool failed = slot.reply.is_error();
  if (failed)
    count_error(slot.reply.text.view());
  if (slot.spec == nullptr || (slot.disposition == Disposition::queued && !failed))
    return;
  // A script that has called something was not denied, whatever it replies.
  const bool has_calls = detail != nullptr && detail->scripts != nullptr;
  if (slot.disposition != Disposition::run || (failed && !has_calls && is_denial(slot.reply))) {
    ++instruments_.commands().of(*slot.spec).rejected;
    return;
  }
  const auto us = now_us - std::min(now_us, slot.began_us);
  if (has_calls)
    count_script_calls(*detail->scripts);
  const bool is_transaction = detail != nullptr && !detail->queued.empty();
  if (is_transaction && slot.reply.elements.size() == detail->queued.size()) {
    finish_queued_calls(slot, *detail, us);
    slot.database = detail->queued.back().database;
  }
  instruments_.count_call(*slot.spec, us, failed);
  if (instruments_.is_slow(us) && (slot.spec->flags & kFlagSkipSlowlog) == 0) {
    if (!slot.command.args.empty())
      instruments_.log_slow(abbreviated(slot.command), us, info());
    else if (detail != nullptr && !detail->abbreviated.empty())
      instruments_.log_slow(detail->abbreviated, us, info());
  }
  if (slot.monitored) {
    show_call(slot, detail);
    if (detail != nullptr && !is_transaction)
      show_script_calls(*detail, 0);
  }
}

/// They are one log entry, so each took as long as the EXEC.
void ClientConnection::finish_queued_calls(const Slot& slot, const CallDetail& detail, std::uint64_t us) {
  auto next_local = detail.local.begin();
  std::size_t requests = 0;
  for (std::size_t position = 0; position < detail.queued.size(); ++position) {
    const auto& [spec, database] = detail.queued[position];
    const auto& reply = slot.reply.elements[position];
    const bool is_local = !is_for_machine(*spec);
    const auto* local = is_local ? &(next_local++)->command : nullptr;
    const auto request = is_local ? 0 : requests++;
    if (reply.is_error())
      count_error(reply.text.view());
    if (is_denial(reply)) {
      ++instruments_.commands().of(*spec).rejected;
      if (slot.monitored && !is_local)
        show_script_calls(detail, request);  // a script can make up such a reply
      continue;
    }
    instruments_.count_call(*spec, us, reply.is_error());
    const bool stays_in_log = detail.queued.size() - position <= instruments_.settings().slowlog_max_len;
    const bool logged = stays_in_log && instruments_.is_slow(us);
    const bool shown = slot.monitored && (spec->flags & kFlagAdmin) == 0 && !shared_->group.skip_line();
    if (!logged && !shown)
      continue;
    const auto command = is_local ? *local : decode_request(detail.requests[request]).value().command;
    if (logged)
      instruments_.log_slow(abbreviated(command), us, info());
    if (shown)
      shared_->group.show(database, info().address, monitored_arguments(command));
    if (shown && !is_local)
      show_script_calls(detail, request);
  }
}

void ClientConnection::count_script_calls(const ScriptCalls& calls) {
  for (const auto& count : calls.counts) {
    auto& statistics = instruments_.commands().of(*count.spec);
    statistics.calls += count.calls;
    statistics.rejected += count.rejected;
    statistics.failed += count.failed;
    shared_->registry->totals().commands += count.calls;
  }
  for (const auto& [prefix, count] : calls.errors) count_error(prefix, count);
}

void ClientConnection::count_error(std::string_view text, std::uint64_t times) {
  shared_->registry->totals().error_replies += times;
  instruments_.commands().count_error(text, times);
}

void ClientConnection::show_call(Slot& slot, const CallDetail* detail) {
  slot.monitored = false;
  if ((slot.spec->flags & kFlagAdmin) != 0 || shared_->group.skip_line())
    return;
  if (!slot.command.args.empty())
    shared_->group.show(slot.database, info().address, monitored_arguments(slot.command));
  else if (detail != nullptr)
    shared_->group.show(slot.database, info().address, detail->monitored);
}

void ClientConnection::show_script_calls(const CallDetail& detail, std::size_t request) {
  if (detail.scripts == nullptr)
    return;
  const auto& shown = detail.scripts->shown;
  for (auto call = std::ranges::lower_bound(shown, request, {}, &ScriptCalls::Shown::request);
       call != shown.end() && call->request == request; ++call)
    if (!shared_->group.skip_line())
      shared_->group.show(call->database, "lua", monitored_arguments(call->command));
}

void ClientConnection::show_blocked_call() {
  if (auto& slot = slots_.front(); slot.monitored && first_slot_ == blocked_->slot)
    show_call(slot, &details_[first_slot_]);
}

void ClientConnection::discount_blocked_time() {
  if (const auto since_us = std::exchange(blocked_->idle_since_us, 0); since_us != 0)
    find_slot(blocked_->slot)->began_us += shared_->now_us() - since_us;
  answered_us_ = 0;
}

}  // namespace kiwi
