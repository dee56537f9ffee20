#include "statemachine/commands/connection_requests.hpp"

#include <initializer_list>
#include <string>

#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

RedisCommand request_of(std::initializer_list<std::string_view> words, std::span<const Bytes> rest = {}) {
  RedisCommand command;
  command.args.reserve(words.size() + rest.size());
  for (const auto word : words) command.args.push_back(Bytes::copy_of(word));
  command.args.insert(command.args.end(), rest.begin(), rest.end());
  return command;
}

}  // namespace

ConnectionRequest connection_request_of(const RedisCommand& command) {
  const auto name = command.args[0].view();
  const auto size = command.args.size();
  if (size >= 3 && is_word(name, "exec"))
    return ConnectionRequest::exec;
  if (size >= 3 && is_word(name, "watch"))
    return ConnectionRequest::watch;
  if (size == 2 && is_word(name, "unwatch"))
    return ConnectionRequest::unwatch;
  if ((size == 3 || size == 4) && is_word(name, "config"))
    return ConnectionRequest::default_password;
  return size == 2 && is_word(name, "config") ? ConnectionRequest::keyspace_events : ConnectionRequest::none;
}

RedisCommand watch_request(std::string_view watcher, std::span<const Bytes> keys) {
  return request_of({"watch", watcher}, keys);
}

RedisCommand unwatch_request(std::string_view watcher) { return request_of({"unwatch", watcher}); }

RedisCommand exec_request(std::string_view watcher, std::uint64_t watches, std::span<const Bytes> requests) {
  return request_of({"exec", watcher, std::to_string(watches)}, requests);
}

RedisCommand keyspace_events_request(std::string_view classes) { return request_of({"config", classes}); }

RedisCommand default_password_request(std::string_view hash) {
  return request_of({"config", "requirepass", hash});
}

}  // namespace kiwi
