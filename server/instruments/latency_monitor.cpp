#include "server/instruments/latency_monitor.hpp"

#include <algorithm>

namespace kiwi {

void LatencyMonitor::add(std::string_view event, Sample sample) {
  const std::lock_guard lock(mutex_);
  auto& [samples, max_ms] = events_[std::string(event)];
  max_ms = std::max(max_ms, sample.ms);
  if (!samples.empty() && samples.back().unix_time_s == sample.unix_time_s)
    samples.back().ms = std::max(samples.back().ms, sample.ms);
  else
    samples.push_back(sample);
  if (samples.size() > kMaxSamples)
    samples.pop_front();
}

LatencyMonitor::Events LatencyMonitor::events() const {
  const std::lock_guard lock(mutex_);
  return events_;
}

bool LatencyMonitor::reset(std::string_view event) {
  const std::lock_guard lock(mutex_);
  return events_.erase(std::string(event)) != 0;
}

}  // namespace kiwi
