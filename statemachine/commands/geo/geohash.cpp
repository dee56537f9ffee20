// Compiled without fused multiply-add. SLEEF's "cinz" functions give the same bits on every machine, which
// those of libm do not.

#include "statemachine/commands/geo/geohash.hpp"

#include <sleef.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numbers>
#include <string_view>

namespace kiwi {
namespace {

constexpr int kAxisBits = 26;
constexpr double kEarthRadiusMeters = 6372797.560856;
constexpr double kHalfEquatorMeters = 20037726.37;
constexpr double kRadiansPerDegree = std::numbers::pi / 180;

double sine(double radians) { return Sleef_cinz_sind1_u10purec(radians); }
double cosine(double radians) { return Sleef_cinz_cosd1_u10purec(radians); }
double arcsine(double x) { return Sleef_cinz_asind1_u10purec(x); }
double radians_of(double degrees) { return degrees * kRadiansPerDegree; }

/// The degrees from -limit to limit, cut into 2^bits slices.
struct Axis {
  double limit;
  int bits = kAxisBits;

  std::uint32_t slices() const { return 1u << bits; }
  /// `limit` itself lies in one more slice.
  std::uint32_t slice_of(double degrees) const {
    return static_cast<std::uint32_t>((degrees + limit) / (2 * limit) * slices());
  }
  double start_of(double slice) const { return -limit + slice / slices() * (2 * limit); }
  double center_of(double slice) const {
    return std::clamp((start_of(slice) + start_of(slice + 1)) / 2, -limit, limit);
  }
  /// Wraps around.
  std::uint32_t neighbor(std::uint32_t slice, int direction) const {
    return direction == 0 ? slice : (slice + static_cast<std::uint32_t>(direction)) % slices();
  }
};

/// Bit i moves to bit 2i.
std::uint64_t spread_bits(std::uint32_t bits) {
  std::uint64_t spread = 0;
  for (int i = 0; i < 32; ++i) spread |= std::uint64_t{bits >> i & 1u} << (2 * i);
  return spread;
}

std::uint32_t even_bits(std::uint64_t bits) {
  std::uint32_t even = 0;
  for (int i = 0; i < 32; ++i) even |= static_cast<std::uint32_t>(bits >> (2 * i) & 1u) << i;
  return even;
}

std::uint64_t interleaved(std::uint32_t column, std::uint32_t row) {
  return spread_bits(column) << 1 | spread_bits(row);
}

std::uint64_t hash_of(GeoPoint point, double latitude_limit) {
  return interleaved(Axis{kMaxLongitude}.slice_of(point.longitude),
                     Axis{latitude_limit}.slice_of(point.latitude));
}

double meters_along_meridian(GeoPoint a, GeoPoint b) {
  return kEarthRadiusMeters * std::abs(radians_of(b.latitude) - radians_of(a.latitude));
}

/// What a shape spans on one axis: `reach` degrees to both sides of `center`.
struct Extent {
  Axis axis;
  double center;
  double reach;

  std::uint32_t slice(int direction) const { return axis.neighbor(axis.slice_of(center), direction); }
  bool passes_neighbors() const {
    return axis.start_of(slice(-1)) > center - reach || axis.start_of(slice(1) + 1) < center + reach;
  }
  bool touches(int direction) const {
    if (direction == 0 || axis.bits == 1)
      return true;
    return !(direction < 0 ? axis.start_of(slice(0)) < center - reach
                           : axis.start_of(slice(0) + 1) > center + reach);
  }
};

/// Bits for each axis, so that a cell is a few times as wide as the shape. Cells narrow towards the poles.
int bits_for(const GeoShape& shape) {
  const double corner =
      std::sqrt(shape.half_width * shape.half_width + shape.half_height * shape.half_height);
  double meters = (shape.is_box ? corner : shape.half_width) * shape.unit_meters;
  const double latitude = std::abs(shape.center.latitude);
  int bits = -1 - (latitude > 66 ? 1 : 0) - (latitude > 80 ? 1 : 0);
  for (; meters < kHalfEquatorMeters && bits < kAxisBits; meters *= 2) ++bits;
  return std::max(bits, 1);
}

}  // namespace

double score_of_point(GeoPoint point) { return static_cast<double>(hash_of(point, kMaxLatitude)); }

GeoPoint point_of_score(double score) {
  const auto hash =
      static_cast<std::uint64_t>(std::abs(score) < 0x1p63 ? static_cast<std::int64_t>(score) : 0);
  return {Axis{kMaxLongitude}.center_of(even_bits(hash >> 1)), Axis{kMaxLatitude}.center_of(even_bits(hash))};
}

std::string geohash_text(GeoPoint point) {
  constexpr std::string_view kDigits = "0123456789bcdefghjkmnpqrstuvwxyz";
  const auto hash = hash_of(point, 90);
  std::string text;
  for (int shift = 2 * kAxisBits - 5; shift >= 0; shift -= 5) text += kDigits[hash >> shift & 31];
  return text + '0';  // two bits do not fill the last digit
}

/// The haversine formula.
double meters_between(GeoPoint a, GeoPoint b) {
  const double across = sine((radians_of(b.longitude) - radians_of(a.longitude)) / 2);
  if (across == 0)
    return meters_along_meridian(a, b);
  const double from = radians_of(a.latitude);
  const double to = radians_of(b.latitude);
  const double along = sine((to - from) / 2);
  const double haversine = along * along + cosine(from) * cosine(to) * across * across;
  // Rounding can pass 1 between antipodes, which would give NaN.
  return 2 * kEarthRadiusMeters * arcsine(std::sqrt(std::min(haversine, 1.0)));
}

std::optional<double> meters_within(const GeoShape& shape, GeoPoint point) {
  const double half_width = shape.half_width * shape.unit_meters;
  if (shape.is_box && (meters_along_meridian(point, shape.center) > shape.half_height * shape.unit_meters ||
                       meters_between(point, {shape.center.longitude, point.latitude}) > half_width))
    return std::nullopt;
  const double meters = meters_between(shape.center, point);
  return shape.is_box || meters <= half_width ? std::optional(meters) : std::nullopt;
}

std::vector<ScoreSpan> cells_covering(const GeoShape& shape) {
  const auto arc = [&](double units) { return shape.unit_meters * units / kEarthRadiusMeters; };
  const int bits = bits_for(shape);
  Extent rows{{kMaxLatitude, bits}, shape.center.latitude, arc(shape.half_height) / kRadiansPerDegree};
  // The shape spans the most longitude at its edge nearest to a pole.
  const double shrink = cosine(radians_of(std::abs(rows.center) + rows.reach));
  Extent columns{
      {kMaxLongitude, bits}, shape.center.longitude, arc(shape.half_width) / shrink / kRadiansPerDegree};
  if (bits > 1 && (rows.passes_neighbors() || columns.passes_neighbors()))
    rows.axis.bits = columns.axis.bits = bits - 1;

  // Results that are not sorted come in this order.
  constexpr int kEastAndNorth[][2] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                      {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
  const int shift = 2 * (kAxisBits - rows.axis.bits);
  std::vector<ScoreSpan> cells;
  for (const auto& [east, north] : kEastAndNorth) {
    const auto hash = interleaved(columns.slice(east), rows.slice(north));
    const ScoreSpan cell{static_cast<double>(hash << shift), static_cast<double>((hash + 1) << shift)};
    if (columns.touches(east) && rows.touches(north) && std::ranges::find(cells, cell) == cells.end())
      cells.push_back(cell);
  }
  return cells;
}

}  // namespace kiwi
