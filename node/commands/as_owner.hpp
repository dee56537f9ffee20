#pragma once

// What root makes in a data directory must belong to the user that the node runs as.

#include <memory>
#include <string>

#include "node/commands/command_error.hpp"

namespace kiwi {

/// While it lives, files that root makes belong to the node's user from their first moment, so a killed
/// command leaves none to root. It holds for this thread and those that it starts meanwhile. Root keeps its
/// access to other files where the system allows that. For any other user it does nothing.
///
/// The node's user is the owner of the log in `dir`; without one, of `dir` or the nearest directory above it.
class AsOwner {
 public:
  /// Fails when root may not take on that user's id.
  static CommandResult<std::unique_ptr<AsOwner>> of(const std::string& dir);
  ~AsOwner();
  AsOwner(const AsOwner&) = delete;
  AsOwner& operator=(const AsOwner&) = delete;
  AsOwner(AsOwner&&) = delete;
  AsOwner& operator=(AsOwner&&) = delete;

 private:
  AsOwner() = default;
  int secure_bits_ = -1;  // as they were; negative: not changed
};

}  // namespace kiwi
