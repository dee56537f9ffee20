#pragma once

#include <algorithm>
#include <kiwi/testing/checks.hpp>
#include <stdexcept>
#include <string>
#include <vector>

namespace kiwi {

inline std::string failure_of(const std::vector<ConformanceCheck>& checks, const std::string& name) {
  const auto check = std::ranges::find(checks, name, &ConformanceCheck::name);
  if (check == checks.end())
    throw std::invalid_argument("no check is named " + name);
  return check->run();
}

}  // namespace kiwi
