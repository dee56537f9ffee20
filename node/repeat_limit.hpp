#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kiwi {

/// The rate limit of warnings. Lines that differ only in their digits are alike, so a flood from many ports
/// is one kind and hides no other cause. For one thread.
class RepeatLimit {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kWindow{10};
  static constexpr std::uint64_t kLinesPerWindow = 20;
  /// With more kinds at a time, all further lines of one event are alike.
  static constexpr std::size_t kMaxKinds = 128;

  struct Suppressed {
    std::string event;
    std::uint64_t count = 0;
  };

  /// Whether to write `line`, whose first key=value pair names its event. The first of a kind begins its
  /// window.
  bool admit(std::string_view line, Time now);
  /// Ends the windows that are over, and tells of those that suppressed something.
  std::vector<Suppressed> end_windows(Time now);

 private:
  struct Window {
    Time begin;
    std::string event;
    std::uint64_t lines = 0;
  };
  std::map<std::string, Window> windows_;  // by kind
};

}  // namespace kiwi
