#pragma once

// Why a request to a node failed, or why a node did not start. Each is a caf::error that can be compared with
// its code, as in `error == kiwi::AnswerKind::overloaded`, and that caf::actor_system::render prints.
//
//   AnswerKind    the node cannot serve the request now; see outcome_unknown()
//   Rejected      the cluster will not make this change of its members or leader; the text says why
//   StorageKind   the data directory or the disk failed

#include <caf/all.hpp>
#include <cstdint>

#include "kiwi/types/inspect.hpp"
#include "kiwi/types/membership.hpp"
#include "kiwi/types/requests.hpp"
#include "kiwi/types/storage_error.hpp"

namespace kiwi {

/// Nothing was changed.
enum class Rejected : std::uint8_t {
  invalid = 1,  // the same request would fail again
  try_again,    // it can succeed later, as when another change is under way
};

/// Lets caf::actor_system::render print Kiwi's errors. Call before the system is made.
void register_errors(caf::actor_system_config& config);

/// True: the request may have taken effect, or may yet. So it is after AnswerKind::unknown and after CAF's
/// own errors, such as a timeout. False: it surely had no effect, and may be sent again.
bool outcome_unknown(const caf::error& error);

const char* to_string(AnswerKind kind);
/// AnswerKind::unknown for every error of another category.
AnswerKind answer_kind_of(const caf::error& error);
/// The leader that a not_leader refusal names; an empty host if it names none.
NodeAddress leader_of(const caf::error& error);

}  // namespace kiwi

CAF_ERROR_CODE_ENUM(kiwi::AnswerKind, "replica")
CAF_ERROR_CODE_ENUM(kiwi::Rejected, "rejected")
CAF_ERROR_CODE_ENUM(kiwi::StorageKind, "storage")
