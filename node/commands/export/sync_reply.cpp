#include "node/commands/export/sync_reply.hpp"

#include <algorithm>

#include "statemachine/commands/dump/payload.hpp"

namespace kiwi {
namespace {

constexpr std::string_view kMarkPrefix = "$EOF:";
constexpr std::size_t kMarkBytes = 40;
constexpr std::size_t kRdbChecksumBytes = 8;
constexpr std::size_t kLongestHead = 4096;

}  // namespace

CommandResult<void> SyncReply::read_head() {
  const auto end = held_.find("\r\n");
  if (end == std::string::npos && held_.size() <= kLongestHead)
    return {};
  const auto line = held_.substr(0, std::min(end, kLongestHead));
  if (line.starts_with('-'))
    return command_failed(kExitNoAnswer, "the node says: " + line.substr(1));
  if (!line.starts_with(kMarkPrefix) || line.size() != kMarkPrefix.size() + kMarkBytes)
    return command_failed(kExitNoAnswer, "the node's answer to SYNC is not understood");
  mark_ = line.substr(kMarkPrefix.size());
  held_.erase(0, end + 2);
  return {};
}

CommandResult<std::string> SyncReply::feed(std::string_view bytes) {
  held_ += bytes;
  if (mark_.empty())
    if (const auto read = read_head(); !read)
      return tl::unexpected(read.error());
  constexpr auto kTailBytes = kRdbChecksumBytes + kMarkBytes;
  if (mark_.empty() || held_.size() < kTailBytes)
    return std::string();
  auto part = held_.substr(0, held_.size() - kTailBytes);
  held_.erase(0, part.size());
  checksum_ = rdb::checksum(part, checksum_);
  if (!held_.ends_with(mark_))
    return part;
  rdb::append_little_endian(part, checksum_, kRdbChecksumBytes);
  if (!part.ends_with(held_.substr(0, kRdbChecksumBytes)))
    return command_failed(kExitDamaged, "what arrived does not match its checksum");
  complete_ = true;
  return part;
}

}  // namespace kiwi
