// A connection within SYNC. The parts of the reply are pushed before its slot, which stays open until the
// last one, and the next part is asked for only while the client takes them.

#include <string>
#include <utility>

#include "actors/clients/client_connection.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

namespace {
constexpr std::uint64_t kUnsentExportBytes = 256u << 10;
}  // namespace

void ClientConnection::send_rdb(std::uint64_t slot, const RedisCommand& command, SendRdb step, Terms terms) {
  if (!shared_->options.start_export)
    return fill(slot, Reply::error("ERR this node's state machine cannot be exported"));
  hold_until(slot);
  send_then(slot, read_barrier_request(), {.mode = CommandMode::read, .any_node = true}, terms,
            [this, slot, command, step, terms](const Answer&) {
              if (auto denied = session_.check_again(command, false, transport_.now_ms()))
                take_step(slot, command, *denied, terms);
              else
                begin_export(slot, step);
            });
}

void ClientConnection::begin_export(std::uint64_t slot, SendRdb step) {
  if (closing_)
    return fill(slot, refusal_at(slot, AnswerKind::stopping, {}));
  auto job = shared_->options.start_export(id(), step.functions_only);
  if (job == nullptr)
    return fill(slot,
                Reply::error("TRYAGAIN this node runs " + std::to_string(kMaxExports) + " exports already"));
  release(*find_slot(slot));
  exporting_ = std::make_unique<Exporting>(Exporting{std::move(job), slot});
}

void ClientConnection::continue_export() {
  auto& exporting = *exporting_;
  if (exporting.job == nullptr)
    return;
  if (closing_) {
    end_export("the connection is being closed");
    return write_ready();
  }
  if (unsent() + push_bytes_ >= kUnsentExportBytes || std::exchange(exporting.asked, true))
    return;
  transport_.ask(NextExportPart{exporting.job->exporter()}, [this](const ReplicaAnswer& answer) {
    if (exporting_ == nullptr || exporting_->job == nullptr)
      return;
    if (const auto* part = std::get_if<ExportPart>(&answer))
      take_export_part(*part);
    else
      end_export(transport_.render(std::get<caf::error>(answer)));
    pump();
  });
}

void ClientConnection::take_export_part(const ExportPart& part) {
  if (part.kind == ExportPart::Kind::failed)
    return end_export(part.bytes.view());
  exporting_->asked = false;
  if (!std::exchange(exporting_->begun, true))
    transport_.give_up_after(kStallLimit);  // from now on it is looked at, and closed if it has stalled
  pushes_[exporting_->slot] += part.bytes.view();
  push_bytes_ += part.bytes.size();
  if (part.kind == ExportPart::Kind::last)
    end_export({});
}

void ClientConnection::end_export(std::string_view failure) {
  const auto slot = exporting_->slot;
  auto reply = failure.empty() ? Reply::ok() : Reply::error("ERR the export failed: " + std::string(failure));
  // Within the file an error would be taken for data: the client learns of it by the missing mark.
  const bool begun = exporting_->begun;
  if (auto* own = find_slot(slot)) {
    own->silent = own->silent || begun;
    own->began_us = shared_->now_us();  // it has held up nobody, so it is no slow command
  }
  if (begun)
    exporting_->job.reset();
  else
    exporting_.reset();
  fill(slot, std::move(reply), begun);
}

}  // namespace kiwi
