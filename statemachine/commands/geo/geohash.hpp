#pragma once

// Positions on the earth as the scores of a sorted set, and searches among them. Scores, distances and the
// order of cells are those of Redis. They enter the replicated state, so every node computes the same bits.
//
//   score:  26 bits of longitude and 26 of latitude, interleaved, most significant first, longitude first

#include <optional>
#include <string>
#include <vector>

namespace kiwi {

inline constexpr double kMaxLongitude = 180;
/// Where the square map of the Web Mercator projection ends.
inline constexpr double kMaxLatitude = 85.05112878;

/// In degrees.
struct GeoPoint {
  double longitude = 0;
  double latitude = 0;
};

/// Requires a point within the limits above.
double score_of_point(GeoPoint point);
/// The center of the score's cell. Any score gives a point within the limits.
GeoPoint point_of_score(double score);
/// The standard geohash of 11 characters, whose latitudes reach the poles.
std::string geohash_text(GeoPoint point);
/// Along a great circle.
double meters_between(GeoPoint a, GeoPoint b);

/// A circle or a box.
struct GeoShape {
  GeoPoint center;
  bool is_box = false;
  /// From the center to the edge, in units; not negative. Both are the radius of a circle.
  double half_width = 0;
  double half_height = 0;
  double unit_meters = 1;
};

/// The meters from the center. Nothing: the point is outside.
std::optional<double> meters_within(const GeoShape& shape, GeoPoint point);

struct ScoreSpan {
  double first = 0;
  double end = 0;  // exclusive
  friend bool operator==(const ScoreSpan&, const ScoreSpan&) = default;
};
/// The scores of up to nine different cells that cover the shape.
std::vector<ScoreSpan> cells_covering(const GeoShape& shape);

}  // namespace kiwi
