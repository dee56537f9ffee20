#include "node/repeat_limit.hpp"

namespace kiwi {

bool RepeatLimit::admit(std::string_view line, Time now) {
  const auto first_word = line.substr(0, line.find(' '));
  const std::string event(first_word.substr(first_word.find('=') + 1));
  std::string kind(line);
  std::erase_if(kind, [](char c) { return c >= '0' && c <= '9'; });
  if (windows_.size() >= kMaxKinds && !windows_.contains(kind))
    kind = event;
  return ++windows_.try_emplace(kind, Window{now, event}).first->second.lines <= kLinesPerWindow;
}

std::vector<RepeatLimit::Suppressed> RepeatLimit::end_windows(Time now) {
  std::vector<Suppressed> ended;
  std::erase_if(windows_, [&](const auto& entry) {
    const Window& window = entry.second;
    const bool over = now - window.begin >= kWindow;
    if (over && window.lines > kLinesPerWindow)
      ended.push_back({window.event, window.lines - kLinesPerWindow});
    return over;
  });
  return ended;
}

}  // namespace kiwi
