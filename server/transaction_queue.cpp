#include "server/transaction_queue.hpp"

#include <utility>

#include "messages/codec.hpp"
#include "messages/limits.hpp"
#include "server/command_parts.hpp"
#include "statemachine/commands/command_table.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {

namespace {

/// For EXEC's own arguments and a session header.
constexpr std::uint64_t kExecBytes = 1024;
constexpr std::uint64_t kExecArguments = 3;

/// The others change how replies are written, give no reply or several, or are log entries of their own.
bool can_follow_exec(const CommandSpec& spec) {
  const auto name = spec.container.empty() ? spec.name : spec.container;
  return (spec.flags & kFlagNoMulti) == 0 && !name.ends_with("subscribe") && !name.starts_with("raft.") &&
         name != "hello" && !(name == "client" && spec.name == "reply");
}

}  // namespace

std::optional<Publication> publication_of(const CommandSpec& spec, const RedisCommand& command) {
  if ((spec.flags & kFlagPubsub) == 0 || spec.place != CommandPlace::write)
    return std::nullopt;
  return Publication{0, Bytes::copy_of(command.args[1].view()), spec.name == "spublish"};
}

Reply ExecSequel::spread(std::vector<Reply> replies) const {
  std::vector<Reply> all(replies.size() + local.size());
  auto next_local = local.begin();
  auto next_reply = replies.begin();
  for (std::size_t position = 0; position < all.size(); ++position) {
    if (next_local != local.end() && next_local->position == position)
      ++next_local;
    else
      all[position] = std::move(*next_reply++);
  }
  return Reply::array(std::move(all));
}

Reply TransactionQueue::add(const CommandSpec& spec, const RedisCommand& command) {
  const auto bytes = kRequestArgumentBytes + encoded_request_bytes(command) + sizeof database_;
  if (auto reason = reason_to_reject(spec, bytes); !reason.empty()) {
    fail();
    return Reply::error(std::move(reason));
  }
  if (!failed_) {
    bytes_ += bytes;
    if (is_for_machine(spec))
      add_request(spec, command);
    else
      add_local(spec, command);
    sequel_.queued.push_back({&spec, database_});
  }
  static const Reply kQueued = Reply::simple("QUEUED");
  return kQueued;
}

void TransactionQueue::fail() {
  *this = TransactionQueue(database_);
  failed_ = true;
}

std::string TransactionQueue::reason_to_reject(const CommandSpec& spec, std::uint64_t bytes) const {
  if (!is_for_machine(spec) && !can_follow_exec(spec))
    return "ERR Command not allowed inside a transaction";
  if (kExecBytes + bytes_ + bytes > kMaxRequestBytes)
    return "ERR the transaction is larger than " + std::to_string(kMaxRequestBytes) + " bytes";
  if (kExecArguments + size() >= kMaxArguments)
    return "ERR the transaction has more than " + std::to_string(size()) + " commands";
  if (!is_for_machine(spec) && sequel_.local.size() >= kMaxLocalCommands)
    return "ERR the transaction has more than " + std::to_string(kMaxLocalCommands) +
           " commands about the connection or the node";
  return {};
}

void TransactionQueue::add_request(const CommandSpec& spec, const RedisCommand& command) {
  if (auto publication = publication_of(spec, command)) {
    publication->position = size();
    sequel_.publications.push_back(std::move(*publication));
  }
  if (!key_slot_)
    key_slot_ = slot_of_first_key(spec, command);
  writes_ = writes_ || spec.place == CommandPlace::write;
  requests_.push_back(encode_request({command, database_}));
}

void TransactionQueue::add_local(const CommandSpec& spec, const RedisCommand& command) {
  if (spec.name == "select")
    if (const auto number = parse_integer(command.args[1].view());
        number && *number >= 0 && *number < kDatabases)
      database_ = static_cast<std::uint8_t>(*number);
  sequel_.local.push_back({size(), own_copy_of(command)});
}

}  // namespace kiwi
