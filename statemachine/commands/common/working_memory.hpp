#pragma once

#include <cstdint>

#include "statemachine/transaction/budget.hpp"

namespace kiwi {

/// Memory that a command needs only for a while. The budget gets it back when this ends.
class WorkingMemory {
 public:
  explicit WorkingMemory(Budget& budget) : budget_(budget) {}
  WorkingMemory(const WorkingMemory&) = delete;
  WorkingMemory& operator=(const WorkingMemory&) = delete;
  ~WorkingMemory() { budget_.release(held_); }

  void hold(std::uint64_t bytes, std::uint64_t count = 1) {
    budget_.hold(bytes, count);
    held_ += bytes * count;
  }
  Budget& budget() const { return budget_; }

 private:
  Budget& budget_;
  std::uint64_t held_ = 0;
};

}  // namespace kiwi
