// MULTI, EXEC, DISCARD, WATCH and UNWATCH.

#include <span>
#include <utility>

#include "server/command_parts.hpp"
#include "server/session.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

Step Session::on_transaction(const CommandSpec& spec, const RedisCommand& command) {
  if (spec.name == "watch")
    return watch(spec, command);
  if (spec.name == "multi") {
    if (queue_)
      return reply_now(Reply::error("ERR MULTI calls can not be nested"));
    queue_.emplace(info_.database);
    show_transaction();
    return reply_now(Reply::ok());
  }
  if (spec.name == "exec")
    return queue_ ? exec() : reply_now(Reply::error("ERR EXEC without MULTI"));
  if (spec.name == "discard" && !queue_)
    return reply_now(Reply::error("ERR DISCARD without MULTI"));
  return discard(Reply::ok());
}

Step Session::watch(const CommandSpec& spec, const RedisCommand& command) {
  if (queue_)
    return reply_now(Reply::error("ERR WATCH inside MULTI is not allowed"));
  if (watcher_.name.empty())
    watcher_.name = environment_->run_id + ":" + std::to_string(++*environment_->watchers);
  ++watcher_.watches;
  return SubmitRequest{watch_request(watcher_.name, std::span(command.args).subspan(1)),
                       {CommandMode::write, slot_of_first_key(spec, command).value_or(0)}};
}

Step Session::exec() {
  if (queue_->failed())
    return discard(Reply::error("EXECABORT Transaction discarded because of previous errors."));
  auto watcher = std::exchange(watcher_, {});
  const bool watches = !watcher.name.empty();
  ExecTransaction step;
  if (watches || !queue_->requests().empty())
    step.request = exec_request(watcher.name, watcher.watches, queue_->requests());
  step.route = {watches || queue_->writes() ? CommandMode::write : read_mode(), queue_->key_slot()};
  step.watcher = std::move(watcher.name);
  step.sequel = queue_->take_sequel();
  queue_.reset();
  show_transaction();
  return step;
}

ReplyNow Session::discard(Reply reply) {
  queue_.reset();
  show_transaction();
  auto step = reply_now(std::move(reply));
  step.ended_watcher = std::exchange(watcher_, {}).name;
  return step;
}

bool Session::is_queued(const CommandSpec& spec) const {
  if (!queue_)
    return false;
  if (spec.group == "transactions")
    return spec.name == "unwatch";
  return !spec.container.empty() || (spec.name != "quit" && spec.name != "reset");
}

ReplyNow Session::enqueue(const CommandSpec& spec, const RedisCommand& command) {
  auto reply = queue_->add(spec, command);
  show_transaction();
  return reply_now(std::move(reply));
}

ReplyNow Session::reject(const CommandSpec* spec, const std::string& error) {
  if (spec != nullptr && spec->name == "exec")
    return discard(Reply::error("EXECABORT Transaction discarded because of: " +
                                error.substr(error.starts_with("ERR ") ? 4 : 0)));
  if (queue_) {
    queue_->fail();
    show_transaction();
  }
  return reply_now(Reply::error(error));
}

void Session::show_transaction() {
  info_.queued_commands = queue_ ? static_cast<std::int64_t>(queue_->size()) : -1;
  info_.queued_bytes = queue_ ? queue_->bytes() : 0;
}

}  // namespace kiwi
