#pragma once

// The arguments of GEOSEARCH, GEORADIUS and their relatives.

#include <cstdint>
#include <optional>
#include <string_view>

#include "statemachine/commands/common/handler.hpp"
#include "statemachine/commands/geo/geohash.hpp"
#include "statemachine/types/sorted_set.hpp"

namespace kiwi {

/// GEORADIUS, GEORADIUSBYMEMBER or GEOSEARCH.
enum class GeoSyntax : std::uint8_t { radius, radius_by_member, search };

struct GeoRequest {
  enum class Order : std::uint8_t { none, nearest_first, farthest_first };

  GeoShape shape;
  Order order = Order::none;
  std::uint64_t count = 0;  // 0: all
  bool any = false;         // the search ends with the first `count` that it finds
  bool with_distance = false;
  bool with_hash = false;
  bool with_point = false;
  std::optional<std::string_view> destination;
  bool stores_distance = false;

  bool has_details() const { return with_distance || with_hash || with_point; }
};

/// `may_store` tells GEORADIUS from GEORADIUS_RO, and GEOSEARCHSTORE from GEOSEARCH. `source` gives the
/// position of a member. Throws a CommandError.
GeoRequest parse_geo_request(const RedisCommand& command, GeoSyntax syntax, bool may_store,
                             const SortedSet& source);

}  // namespace kiwi
