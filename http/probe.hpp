#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>

namespace kiwi::http {

/// A question to another thread, put at a bounded rate however many clients want its answer. While one is
/// unanswered no other is put, and only its first `patience` is waited for: a hung disk neither fills a
/// mailbox nor slows down every request. One thread.
template <class Answer>
class Probe {
 public:
  using Clock = std::chrono::steady_clock;
  /// Between two questions, beside the time spent waiting: requests that queued up meanwhile share the
  /// answer.
  static constexpr std::chrono::milliseconds kInterval{250};

  /// `ask` must not block. A broken promise counts as no answer.
  Probe(std::function<std::future<Answer>()> ask, std::chrono::milliseconds patience)
      : ask_(std::move(ask)), patience_(patience) {}

  /// Asks, if that is due.
  void refresh(Clock::time_point now) {
    if (now < due_ || (pending_.valid() && !arrives_by(now)))
      return;
    answer_ = nullptr;
    pending_ = ask_();  // drops a late answer, which may be of any age
    asked_at_ = now;
    due_ = now + kInterval;
  }

  /// Null: none in time.
  std::shared_ptr<const Answer> answer() {
    const auto begin = Clock::now();
    const bool arrived = pending_.valid() && arrives_by(asked_at_ + patience_);
    due_ += Clock::now() - begin;
    if (arrived) {
      try {
        answer_ = std::make_shared<const Answer>(pending_.get());
      } catch (const std::future_error&) {
        answer_ = nullptr;
      }
    }
    return answer_;
  }

  Clock::time_point asked_at() const { return asked_at_; }

 private:
  bool arrives_by(Clock::time_point time) const {
    return pending_.wait_until(time) == std::future_status::ready;
  }

  std::function<std::future<Answer>()> ask_;
  std::chrono::milliseconds patience_;
  Clock::time_point asked_at_ = Clock::time_point::min();
  Clock::time_point due_ = Clock::time_point::min();
  std::future<Answer> pending_;
  std::shared_ptr<const Answer> answer_;
};

}  // namespace kiwi::http
