// What a connection does for each Step of its session.

#include <utility>

#include "actors/clients/client_connection.hpp"
#include "actors/replica_errors.hpp"
#include "server/raft_commands.hpp"

namespace kiwi {

template <class Expected, class MakeReply>
void ClientConnection::ask(const ReplicaQuestion& question, std::uint64_t slot, MakeReply make_reply) {
  transport_.ask(question, [this, slot, make_reply](const ReplicaAnswer& answer) {
    const auto* error = std::get_if<caf::error>(&answer);
    auto reply = error != nullptr ? refusal_at(slot, answer_kind_of(*error), leader_of(*error))
                                  : make_reply(std::get<Expected>(answer));
    fill(slot, std::move(reply));
    pump();
  });
}

void ClientConnection::ask_node(const RedisCommand& command, std::uint64_t slot, RespVersion version,
                                NeedStatus need) {
  if (need.holds)
    hold_until(slot);
  ask<StatusPtr>(StatusRequest{need.with_stats}, slot,
                 [this, command, version, need](const StatusPtr& status) {
                   return session_.answer(command, version, *status, process_figures(need));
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

void ClientConnection::take_step(std::uint64_t slot, const RedisCommand& command, Step& step, Terms terms) {
  if (const auto* route = std::get_if<SubmitCommand>(&step)) {
    send(slot, command, *route, terms);
  } else if (auto* now = std::get_if<ReplyNow>(&step)) {
    end_watcher(now->ended_watcher);
    shared_->group.set_subscriber(id(), info().subscribed());
    shared_->group.set_monitor(id(), info().monitor);
    fill(slot, std::move(now->reply), now->close);
  } else if (!take_request_step(slot, command, step, terms) && !take_control_step(slot, step)) {
    take_node_step(slot, command, step);
  }
}

bool ClientConnection::take_request_step(std::uint64_t slot, const RedisCommand& command, Step& step,
                                         Terms terms) {
  if (const auto* other = std::get_if<SubmitRequest>(&step)) {
    if (other->holds)
      hold_until(slot);
    send(slot, other->request, other->route, terms);
  } else if (std::holds_alternative<AwaitUsers>(step)) {
    await_users(slot, command, terms);
  } else if (may_be_forwarded(step)) {
    check_and_forward(slot, command, step, terms);
  } else if (const auto* publish = std::get_if<Publish>(&step)) {
    send_then(slot, command, publish->route, terms,
              [this, slot, publication = publish->publication](const Answer& a) {
                count_receivers(slot, publication, a.index);
              });
  } else if (const auto* config = std::get_if<ReplicateConfig>(&step)) {
    hold_until(slot);
    send_then(slot, config->request, {.any_node = true}, terms,
              [this, slot, command](const Answer&) { fill(slot, session_.set_config(command)); });
  } else if (auto* transaction = std::get_if<ExecTransaction>(&step)) {
    exec(slot, std::move(*transaction), terms);
  } else if (auto* blocking = std::get_if<Block>(&step)) {
    block(slot, std::move(*blocking), terms);
  } else if (auto* wanted = std::get_if<Subscribe>(&step)) {
    subscribe(slot, std::move(*wanted), terms);
  } else if (const auto* rdb = std::get_if<SendRdb>(&step)) {
    send_rdb(slot, command, *rdb, terms);
  } else {
    return false;
  }
  return true;
}

void ClientConnection::send_then(std::uint64_t slot, const RedisCommand& request, const SubmitCommand& route,
                                 Terms terms, std::function<void(const Answer&)> then) {
  if (!send(slot, request, route, terms))
    return;
  sequels_[slot] = [this, then = std::move(then)](Answer& answer) {
    if (answer.kind == AnswerKind::done && !answer.reply.is_error())
      then(answer);
    else
      pass_on(answer);
  };
}

bool ClientConnection::take_control_step(std::uint64_t slot, Step& step) {
  auto& group = shared_->group;
  if (const auto* confirmed = std::get_if<Confirm>(&step)) {
    confirm(slot, *confirmed);
  } else if (auto* kill = std::get_if<KillClients>(&step)) {
    for (const auto client : kill->others) group.kill(client);
    fill(slot, std::move(kill->reply), kill->self);
  } else if (auto* other = std::get_if<UnblockClient>(&step)) {
    fill(slot, Reply::of(group.unblock(other->client, std::move(other->reply)) ? 1 : 0));
  } else if (const auto* pause = std::get_if<PauseClients>(&step)) {
    group.pause(*pause, transport_.now_ms());
    fill(slot, Reply::ok());
  } else if (std::holds_alternative<UnpauseClients>(step)) {
    group.unpause();
    fill(slot, Reply::ok());
  } else if (std::holds_alternative<ShutDown>(step)) {
    shut_down(slot);
  } else if (std::holds_alternative<HttpRequest>(step)) {
    close_on_http();
  } else {
    return false;
  }
  return true;
}

void ClientConnection::shut_down(std::uint64_t slot) {
  const auto& options = shared_->options;
  if (!options.shut_down)
    return fill(slot, Reply::error("ERR this node cannot be shut down by a client"));
  if (options.log)
    options.log->info("event=shutdown_requested client={} addr={}", id(), info().address);
  options.shut_down();
  find_slot(slot)->silent = true;
  fill(slot, Reply::ok(), true);
}

void ClientConnection::take_node_step(std::uint64_t slot, const RedisCommand& command, const Step& step) {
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
      return admin_reply(*spec, call, answer);
    });
  else if (auto* get = std::get_if<GetDigest>(&step))
    ask<DigestAnswer>(DigestRequest{get->index}, slot, [](const DigestAnswer& a) {
      return digest_reply(a.found ? std::optional(a.digest) : std::nullopt);
    });
}

void ClientConnection::close_on_http() {
  slots_.pop_back();
  closing_ = true;
  ++shared_->registry->totals().protocol_errors;
  if (const auto& log = shared_->options.log)
    log->warn("event=client_sent_http client={} addr={} help=\"a web page may be attacking this port\"", id(),
              session_.info().address);
}

}  // namespace kiwi
