#pragma once

// What the load generator asks: SET and GET of evenly drawn keys. One seed, one sequence.

#include <cstdint>
#include <random>
#include <string>

namespace kiwi::bench {

struct WorkloadOptions {
  double share_of_sets = 1.0;  // the others are GETs
  std::uint64_t keys = 100'000;
  std::uint64_t value_bytes = 100;
  std::uint64_t seed = 1;
  std::uint64_t expire_seconds = 0;  // SET's EX; 0: none
};

class Workload {
 public:
  explicit Workload(const WorkloadOptions& options);
  /// Appends the next command, as RESP.
  void append_next(std::string& out);

 private:
  std::uint64_t keys_;
  std::uint64_t value_bytes_;
  std::bernoulli_distribution is_set_;
  std::mt19937_64 random_;
  std::string_view set_head_;
  std::string value_head_;
  std::string set_options_;
  /// Letters at random; each value is another piece of them. Tables of a database hold many values side by
  /// side: were they alike, who compresses would be flattered.
  std::string text_;
};

}  // namespace kiwi::bench
