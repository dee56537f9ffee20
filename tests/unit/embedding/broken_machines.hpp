#pragma once

// A simple state machine with a choice of bugs.

#include <cstdint>
#include <kiwi/simple_machine.hpp>
#include <kiwi/testing/tested_machine.hpp>
#include <memory>
#include <random>
#include <variant>

namespace kiwi {

class BuggySum {
 public:
  enum class Bug : std::uint8_t { none, reply_not_deterministic, state_not_deterministic, forgets_in_save };
  using Command = std::variant<std::uint32_t>;
  using Query = std::variant<std::uint8_t>;

  /// `calls` is shared by all replicas, as a static variable would be.
  BuggySum(Bug bug, std::shared_ptr<std::uint64_t> calls) : bug_(bug), calls_(std::move(calls)) {}

  std::uint64_t apply(std::uint32_t amount, const ApplyContext& /*context*/) {
    ++*calls_;
    sum_ += amount;
    last_ = bug_ == Bug::state_not_deterministic ? *calls_ : amount;
    return bug_ == Bug::reply_not_deterministic ? *calls_ : sum_;
  }
  std::uint64_t query(std::uint8_t /*unused*/) const { return sum_; }
  void save(std::ostream& out) const { out << last_ << ' ' << (bug_ == Bug::forgets_in_save ? 0 : sum_); }
  void load(std::istream& in) { in >> last_ >> sum_; }

 private:
  Bug bug_;
  std::shared_ptr<std::uint64_t> calls_;
  std::uint64_t sum_ = 0;
  std::uint64_t last_ = 0;
};

inline TestedMachine sum_with(BuggySum::Bug bug) {
  return {
      .simple = simple_machine<BuggySum>(bug, std::make_shared<std::uint64_t>()),
      .command = [](auto& random) { return encode_command<BuggySum>(static_cast<std::uint32_t>(random())); },
      .query = [](auto& /*random*/) { return encode_query<BuggySum>({}); }};
}

}  // namespace kiwi
