// The spans of a sampled command that its connection sees: the whole, parse and reply. The raft actor adds
// those in between (actors/raft_core/command_tracer.hpp).

#include "actors/clients/client_connection.hpp"

namespace kiwi {

void ClientConnection::begin_trace(std::uint64_t slot, std::uint64_t parsed_us) {
  auto& own = *find_slot(slot);
  if (own.spec == nullptr || own.disposition == Disposition::queued)
    return;
  Span root{tracer_->new_trace(), 0, full_name(*own.spec), began_us_, 0, Span::Kind::server, true};
  tracer_->add_child(root.id, turn_ ? "admission" : "parse", began_us_, parsed_us);
  traces_.emplace(slot, OpenTrace{std::move(root)});
  own.traced = true;
}

void ClientConnection::trace_request(std::uint64_t slot) {
  if (const auto open = traces_.find(slot); open != traces_.end())
    shared_->requests.trace_last({open->second.root.id, shared_->now_us()});
}

void ClientConnection::trace_reply(std::uint64_t slot, const Reply& reply) {
  if (const auto open = traces_.find(slot); open != traces_.end()) {
    open->second.root.failed = reply.is_error();
    open->second.ready_us = shared_->now_us();
  }
}

void ClientConnection::end_traces(std::uint64_t before_slot) {
  while (!traces_.empty() && traces_.begin()->first < before_slot) {
    const auto slot = traces_.begin()->first;
    auto [root, ready_us] = std::move(traces_.extract(traces_.begin()).mapped());
    root.end_us = shared_->now_us();
    if (slot < first_slot_)
      tracer_->add_child(root.id, "reply", ready_us, root.end_us);
    tracer_->add(std::move(root));
  }
}

}  // namespace kiwi
