#pragma once

// CONFIG GET and CONFIG SET. The values are this node's own, and last until its process ends.
//
// Not thread-safe: it belongs to the IO thread.

#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "messages/client.hpp"
#include "messages/reply.hpp"
#include "server/config_table.hpp"

namespace kiwi {

class ServerConfig {
 public:
  explicit ServerConfig(ConfigFacts facts = {});

  /// CONFIG GET pattern [pattern ...].
  Reply get(const RedisCommand& command) const;
  /// CONFIG SET name value [name value ...]. After an error nothing has changed.
  Reply set(const RedisCommand& command);

  const ClientLimits& limits() const { return facts_.limits; }

 private:
  ConfigParameter* find(std::string_view name);
  /// The canonical value, or why `parameter` cannot have it.
  tl::expected<std::string, std::string> check(const ConfigParameter& parameter, std::string_view text) const;
  void assign(ConfigParameter& parameter, std::string value);

  ConfigFacts facts_;
  std::vector<ConfigParameter> table_;
};

}  // namespace kiwi
