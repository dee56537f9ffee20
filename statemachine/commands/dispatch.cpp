#include "statemachine/commands/dispatch.hpp"

#include <string>
#include <utility>

#include "statemachine/commands/acl/access.hpp"
#include "statemachine/commands/command_table.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

Reply execute(Transaction& tx, const RedisCommand& command) {
  const auto* spec = find_handler(command.args[0].view());
  if (spec == nullptr || spec->level > tx.feature_level())
    return Reply::error(unknown_command_error(command));
  if (spec->handler == nullptr && command.args.size() > 1)
    spec = find_command(command);
  if (spec != nullptr && !arity_fits(*spec, command.args.size()))
    return Reply::error(wrong_arity_error(*spec));
  if (spec == nullptr || spec->handler == nullptr)
    return Reply::error(unknown_command_error(command));
  if (restricted_user_of(tx) != nullptr) {
    // A container may run its subcommands itself, and only they have keys.
    const auto* exact = find_command(command);
    if (auto error = tx.access()->deny(tx, exact != nullptr ? *exact : *spec, command))
      return std::move(*error);
  }
  if (tx.is_query() && spec->place == CommandPlace::write)
    return Reply::error("ERR '" + full_name(*spec) + "' changes the state and cannot be a query");
  return tx.run(spec->handler, command);
}

Reply over_budget_error(const OverBudget& over) {
  const auto limit = over.memory ? std::to_string(kMaxHeldBytes >> 20) + " MiB for its reply and its changes"
                                 : std::to_string(kMaxSteps) + " steps of work";
  return Reply::error("ERR the command needs more than " + limit +
                      " and had no effect; ask for less at a time");
}

std::uint16_t level_of(const ClientRequest& request) {
  if (request.database != 0 || connection_request_of(request.command) != ConnectionRequest::none)
    return kFeatureLevel3;
  const auto* spec = find_command_name(request.command.args[0].view());
  return spec == nullptr ? kBaseFeatureLevel : spec->level;
}

}  // namespace kiwi
