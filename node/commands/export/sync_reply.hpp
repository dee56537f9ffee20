#pragma once

// Takes the RDB file out of the reply to SYNC (actors/exporter/exporter.hpp), in whatever pieces that comes.

#include <cstdint>
#include <string>
#include <string_view>

#include "node/commands/command_error.hpp"

namespace kiwi {

class SyncReply {
 public:
  /// Gives the next bytes of the file, perhaps none. Its checksum comes only once that is verified.
  /// kExitNoAnswer: the reply is an error, or no such reply. kExitDamaged: the checksum is wrong.
  CommandResult<std::string> feed(std::string_view bytes);
  bool complete() const { return complete_; }

 private:
  CommandResult<void> read_head();

  std::string held_;  // the first line so far, or what may turn out to be the checksum and the mark
  std::string mark_;  // empty until the first line is read
  std::uint64_t checksum_ = 0;
  bool complete_ = false;
};

}  // namespace kiwi
