#include "raft/overlap.hpp"

namespace kiwi::raft {

void Overlap::sent(std::uint64_t number, std::uint64_t now_us) {
  last_sent_us_ = now_us;
  if (!timed_)
    timed_ = Timed{number, now_us};
}

void Overlap::answered(std::uint64_t number, std::uint64_t now_us) {
  if (!timed_ || number < timed_->number)
    return;
  const std::uint64_t took_us = now_us - timed_->sent_us;
  timed_.reset();
  if (!round_trip_us_ || took_us <= *round_trip_us_ || now_us - measured_at_us_ >= kRememberedUs) {
    round_trip_us_ = took_us;
    measured_at_us_ = now_us;
  }
}

std::optional<std::uint64_t> Overlap::next_us(std::size_t unanswered) const {
  if (!round_trip_us_ || *round_trip_us_ < kLongRoundTripUs || unanswered >= kMostUnanswered)
    return std::nullopt;
  return last_sent_us_ + *round_trip_us_ / kPerRoundTrip;
}

bool Overlap::allows(std::size_t unanswered, std::uint64_t now_us) const {
  const auto from_us = next_us(unanswered);
  return from_us && *from_us <= now_us;
}

}  // namespace kiwi::raft
