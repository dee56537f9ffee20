#include "kiwi/errors.hpp"

#include "actors/replica_errors.hpp"
#include "actors/storage_errors.hpp"

namespace kiwi {
namespace {

constexpr auto kRejectedCategory = caf::atom("rejected");

}  // namespace

void register_errors(caf::actor_system_config& config) {
  register_storage_errors(config);
  register_replica_errors(config);
  config.add_error_category(
      kRejectedCategory, [](std::uint8_t, caf::atom_value, const caf::message& context) {
        return "rejected: " + (context.match_elements<std::string>() ? context.get_as<std::string>(0) : "");
      });
}

bool outcome_unknown(const caf::error& error) {
  return error && error.category() != kRejectedCategory && answer_kind_of(error) == AnswerKind::unknown;
}

}  // namespace kiwi
