#include "statemachine/commands/geo/search_request.hpp"

#include <string>

#include "statemachine/commands/common/double_text.hpp"
#include "statemachine/commands/geo/geo_text.hpp"

namespace kiwi {
namespace {

class GeoParser {
 public:
  GeoParser(const RedisCommand& command, std::size_t first, const SortedSet& source)
      : args_(command, first), name_(command.args[0].view()), source_(source) {}

  GeoRequest radius(bool by_member, bool may_store) {
    request_.shape.center = by_member ? take_member() : take_point(args_);
    if (by_member && source_.size() == 0) {  // Redis does not look at the radius and its unit then
      args_.next();
      args_.next();
    } else {
      take_circle();
    }
    while (!args_.done())
      if (!take_result_option() && !(may_store && take_destination()))
        fail_syntax();
    reject_stored_details("STORE option in GEORADIUS");
    return finish();
  }

  GeoRequest search(std::optional<std::string_view> destination) {
    request_.destination = destination;
    while (!args_.done()) {
      if (destination && args_.take("storedist"))
        request_.stores_distance = true;
      else if (!take_result_option() && !take_shape_option())
        fail_syntax();
    }
    reject_stored_details("GEOSEARCHSTORE");
    if (!from_member_ && !from_point_)
      fail("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + std::string(name_));
    if (!by_radius_ && !request_.shape.is_box)
      fail("ERR exactly one of BYRADIUS and BYBOX can be specified for " + std::string(name_));
    return finish();
  }

 private:
  /// Without the key any member will do: nothing is found.
  GeoPoint take_member() {
    const auto score = source_.score(args_.next());
    if (!score && source_.size() > 0)
      fail("ERR could not decode requested zset member");
    return point_of_score(score.value_or(0));
  }

  void take_circle() {
    const double radius = to_double(args_.next(), "ERR need numeric radius");
    if (radius < 0)
      fail("ERR radius cannot be negative");
    request_.shape.half_width = request_.shape.half_height = radius;
    request_.shape.unit_meters = take_unit(args_);
    by_radius_ = true;
  }

  void take_box() {
    const double width = to_double(args_.next(), "ERR need numeric width");
    const double height = to_double(args_.next(), "ERR need numeric height");
    if (width < 0 || height < 0)
      fail("ERR height or width cannot be negative");
    request_.shape = {request_.shape.center, true, width / 2, height / 2, take_unit(args_)};
  }

  bool take_shape_option() {
    if (!from_point_ && args_.take("frommember", 1)) {
      request_.shape.center = take_member();
      from_member_ = true;
    } else if (!from_member_ && args_.take("fromlonlat", 2)) {
      request_.shape.center = take_point(args_);
      from_point_ = true;
    } else if (!request_.shape.is_box && args_.take("byradius", 2)) {
      take_circle();
    } else if (!by_radius_ && args_.take("bybox", 3)) {
      take_box();
    } else {
      return false;
    }
    return true;
  }

  bool take_result_option() {
    if (args_.take("withdist"))
      request_.with_distance = true;
    else if (args_.take("withhash"))
      request_.with_hash = true;
    else if (args_.take("withcoord"))
      request_.with_point = true;
    else if (args_.take("asc"))
      request_.order = GeoRequest::Order::nearest_first;
    else if (args_.take("desc"))
      request_.order = GeoRequest::Order::farthest_first;
    else if (args_.take("any"))
      request_.any = true;
    else if (args_.take("count", 1))
      take_count();
    else
      return false;
    return true;
  }

  void take_count() {
    const auto count = to_integer(args_.next());
    if (count <= 0)
      fail("ERR COUNT must be > 0");
    request_.count = static_cast<std::uint64_t>(count);
  }

  bool take_destination() {
    const bool distance = args_.take("storedist", 1);
    if (!distance && !args_.take("store", 1))
      return false;
    request_.destination = args_.next();
    request_.stores_distance = distance;
    return true;
  }

  void reject_stored_details(const std::string& subject) const {
    if (request_.destination && request_.has_details())
      fail("ERR " + subject + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
  }

  GeoRequest finish() {
    if (request_.any && request_.count == 0)
      fail("ERR the ANY argument requires COUNT argument");
    if (request_.count != 0 && !request_.any && request_.order == GeoRequest::Order::none)
      request_.order = GeoRequest::Order::nearest_first;
    return request_;
  }

  Arguments args_;
  std::string_view name_;
  const SortedSet& source_;
  GeoRequest request_;
  bool from_member_ = false;
  bool from_point_ = false;
  bool by_radius_ = false;
};

}  // namespace

GeoRequest parse_geo_request(const RedisCommand& command, GeoSyntax syntax, bool may_store,
                             const SortedSet& source) {
  if (syntax != GeoSyntax::search)
    return GeoParser(command, 2, source).radius(syntax == GeoSyntax::radius_by_member, may_store);
  if (may_store)
    return GeoParser(command, 3, source).search(command.args[1].view());
  return GeoParser(command, 2, source).search(std::nullopt);
}

}  // namespace kiwi
