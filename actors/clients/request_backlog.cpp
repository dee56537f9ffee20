#include "actors/clients/request_backlog.hpp"

namespace kiwi {

void RequestBacklog::push(std::string_view bytes) {
  while (!bytes.empty()) {
    if (chunks_.empty() || chunks_.back().size() == kChunkBytes)
      chunks_.emplace_back().reserve(kChunkBytes);
    const auto part = bytes.substr(0, kChunkBytes - chunks_.back().size());
    chunks_.back() += part;
    size_ += part.size();
    total_ += part.size();
    bytes.remove_prefix(part.size());
  }
}

void RequestBacklog::pop(std::size_t count) {
  size_ -= count;
  total_ -= count;
  gone_ += count;
  if (gone_ == chunks_.front().size()) {
    chunks_.pop_front();
    gone_ = 0;
  }
}

}  // namespace kiwi
