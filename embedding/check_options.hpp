#pragma once

// The one place where NodeOptions are judged, for applications and for kiwi-node. Whether they fit the data
// directory is seen when that is opened.

#include <cstdint>
#include <string>
#include <vector>

#include "kiwi/node_options.hpp"

namespace kiwi {

/// How an error names an option: "heartbeat_ms" or "--heartbeat-ms".
enum class OptionNames : std::uint8_t { members, flags };

/// The first thing that is wrong. Empty: nothing is.
std::string check_options(const NodeOptions& options, OptionNames names);

/// Parts of it, for a parser that says where a value came from.
std::string master_name_error(const std::string& name);
std::string member_list_error(const std::vector<Member>& members);

}  // namespace kiwi
