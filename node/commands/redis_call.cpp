#include "node/commands/redis_call.hpp"

#include "node/commands/redis_connection.hpp"

namespace kiwi {

CommandResult<RedisAnswer> redis_call(const std::string& host, std::uint16_t port, const NodeAccess& access,
                                      const std::vector<std::string>& command,
                                      const std::function<void()>& waiting) {
  auto node = RedisConnection::open("the node", host, port, access);
  if (!node)
    return tl::unexpected(node.error());
  auto answer = node->log_in(access.credentials, [] {});
  if (answer && !answer->is_error)
    answer = node->call(command, waiting);
  if (answer && answer->is_error && denies_access(answer->words.front()))
    return node->failed(" denies access (see --user and REDISCLI_AUTH): " + answer->words.front());
  return answer;
}

}  // namespace kiwi
