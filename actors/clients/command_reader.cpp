#include "actors/clients/command_reader.hpp"

#include <utility>

namespace kiwi {

void CommandReader::parse_ahead() {
  parser_.set_authenticated(true);
  while (ahead_.size() < kMostAhead) {
    const auto before = parser_.buffered_bytes();
    auto command = parser_.next();
    if (!command)
      return;
    ahead_.push_back({std::move(*command), before - parser_.buffered_bytes()});
    ahead_bytes_ += ahead_.back().bytes;
  }
}

std::optional<RedisCommand> CommandReader::take_parsed() {
  auto parsed = std::move(ahead_[taken_++]);
  ahead_bytes_ -= parsed.bytes;
  if (taken_ == ahead_.size()) {
    ahead_ = std::vector<Parsed>();  // an idle connection holds no memory
    taken_ = 0;
  }
  return std::move(parsed.command);
}

}  // namespace kiwi
