#include "actors/peers/peer_out_queue.hpp"

#include <utility>

namespace kiwi {

PeerOutQueue::Push PeerOutQueue::push(std::string frame) {
  auto unsent = unsent_bytes();
  if (full_ || (unsent > 0 && unsent + frame.size() > limit_bytes_))
    return drop();
  waiting_bytes_ += frame.size();
  frames_.push_back(std::move(frame));
  return Push::queued;
}

PeerOutQueue::Push PeerOutQueue::drop() {
  return std::exchange(full_, true) ? Push::dropped : Push::dropped_first;
}

std::string_view PeerOutQueue::front() const {
  return frames_.empty() ? std::string_view() : std::string_view(frames_.front()).substr(front_taken_);
}

void PeerOutQueue::written(std::size_t bytes, std::size_t buffered) {
  handed_bytes_ += buffered;
  waiting_bytes_ -= bytes;
  front_taken_ += bytes;
  if (bytes > 0 && front_taken_ == frames_.front().size()) {
    frames_.pop_front();
    front_taken_ = 0;
  }
  reopen();
}

void PeerOutQueue::sent(std::uint64_t remaining_bytes) {
  handed_bytes_ = remaining_bytes;
  reopen();
}

void PeerOutQueue::reopen() {
  if (unsent_bytes() <= limit_bytes_ / 2)
    full_ = false;
}

void PeerOutQueue::clear() { *this = PeerOutQueue(limit_bytes_); }

}  // namespace kiwi
