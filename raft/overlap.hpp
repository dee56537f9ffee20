#pragma once

// When a request may leave although earlier ones are not answered: ReadIndex rounds, and small appends.
//
// Where answers come soon it is cheaper to wait for them and to send what has gathered in one message. Where
// a round trip is long, that wait would add half of it to every command. Requests then leave at even
// distances, a sixteenth of the round trip apart; a limit on their number alone would let them leave in one
// burst, and what comes after it would wait as before.
//
// The round trip is the shortest of about the last second, so that a busy node does not take its own queues
// for distance. Only speed depends on any of this. Times are microseconds of a clock that never goes back.

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kiwi::raft {

class Overlap {
 public:
  /// Requests overlap from this round trip on.
  static constexpr std::uint64_t kLongRoundTripUs = 2000;
  static constexpr std::uint64_t kPerRoundTrip = 16;
  /// Reached only when answers are late or lost.
  static constexpr std::size_t kMostUnanswered = 2 * kPerRoundTrip;
  /// For so long only a shorter round trip replaces the one that is known.
  static constexpr std::uint64_t kRememberedUs = 1'000'000;

  /// Requests are numbered upwards, and an answer also stands for all earlier ones.
  void sent(std::uint64_t number, std::uint64_t now_us);
  void answered(std::uint64_t number, std::uint64_t now_us);

  /// From when the next request may join so many unanswered ones. Nothing: it waits for an answer.
  std::optional<std::uint64_t> next_us(std::size_t unanswered) const;
  bool allows(std::size_t unanswered, std::uint64_t now_us) const;

 private:
  struct Timed {
    std::uint64_t number = 0;
    std::uint64_t sent_us = 0;
  };

  std::optional<Timed> timed_;  // one request at a time is measured
  std::uint64_t last_sent_us_ = 0;
  std::optional<std::uint64_t> round_trip_us_;
  std::uint64_t measured_at_us_ = 0;
};

}  // namespace kiwi::raft
