#include "node/commands/as_owner.hpp"

#include <linux/securebits.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "storage/log/log_marker.hpp"

namespace kiwi {
namespace {

/// The log comes before `dir`: the root of a volume often belongs to root, and a group lets the node write.
struct stat owned_by_node(const std::string& dir) {
  std::error_code ignored;
  auto path = std::filesystem::absolute(dir, ignored) / "log" / storage::kMarkerFile;
  struct stat found {};
  while (::stat(path.c_str(), &found) != 0 && path.has_relative_path()) path = path.parent_path();
  return found;
}

}  // namespace

CommandResult<std::unique_ptr<AsOwner>> AsOwner::of(const std::string& dir) {
  const auto owned = owned_by_node(dir);
  std::unique_ptr<AsOwner> scope(new AsOwner);
  if (::geteuid() != 0 || owned.st_uid == 0)
    return scope;
  // Else setfsuid() takes root's access away, and a backup that only root may read cannot be restored.
  const int bits = ::prctl(PR_GET_SECUREBITS);
  if (bits >= 0 && ::prctl(PR_SET_SECUREBITS, bits | SECBIT_NO_SETUID_FIXUP) == 0)
    scope->secure_bits_ = bits;
  ::setfsgid(owned.st_gid);
  ::setfsuid(owned.st_uid);
  // It reports no errors. An invalid id changes nothing, and the call answers with the present one.
  if (static_cast<uid_t>(::setfsuid(static_cast<uid_t>(-1))) != owned.st_uid)
    return command_failed(kExitStorageFailure, dir + " belongs to user " + std::to_string(owned.st_uid) +
                                                   ", whom root may not act as here; run this as that user");
  return scope;
}

AsOwner::~AsOwner() {
  ::setfsuid(::geteuid());
  ::setfsgid(::getegid());
  if (secure_bits_ >= 0)
    ::prctl(PR_SET_SECUREBITS, secure_bits_);
}

}  // namespace kiwi
