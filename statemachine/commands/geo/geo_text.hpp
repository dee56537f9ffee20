#pragma once

// Points, units and distances in the arguments and replies of the geo commands.

#include <string_view>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/geo/geohash.hpp"

namespace kiwi {

/// A longitude and a latitude.
GeoPoint take_point(Arguments& args);
/// Gives the meters of the unit.
double take_unit(Arguments& args);

Reply point_reply(Transaction& tx, GeoPoint point);
Reply distance_reply(Transaction& tx, double distance);

}  // namespace kiwi
