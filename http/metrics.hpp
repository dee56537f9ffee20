#pragma once

#include <string>

#include "http/sample.hpp"

namespace kiwi::http {

/// In Prometheus' text format. What a sample lacks is left out, never shown as 0. Label values come from the
/// command table, the membership and a fixed set of error prefixes.
std::string metrics_text(const Sample& sample, const NodeFacts& facts);

}  // namespace kiwi::http
