#include "statemachine/commands/geo/geohash.hpp"

#include <gtest/gtest.h>

#include <bit>
#include <cmath>
#include <random>

namespace kiwi {
namespace {

GeoPoint random_point(std::mt19937_64& random) {
  std::uniform_real_distribution<double> share(-1, 1);
  return {share(random) * kMaxLongitude, share(random) * kMaxLatitude};
}

TEST(Geohash, AScoreKeepsItsPointWithinHalfAMeter) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20000; ++i) {
    const auto point = random_point(random);
    const double score = score_of_point(point);
    ASSERT_LT(meters_between(point, point_of_score(score)), 0.5);
    ASSERT_EQ(score_of_point(point_of_score(score)), score);
  }
}

TEST(Geohash, AnyScoreIsAPointOnTheMap) {
  std::mt19937_64 random(2);
  for (int i = 0; i < 20000; ++i) {
    const auto point = point_of_score(std::bit_cast<double>(random()));
    ASSERT_LE(std::abs(point.longitude), kMaxLongitude);
    ASSERT_LE(std::abs(point.latitude), kMaxLatitude);
  }
}

TEST(Geohash, AntipodesAreHalfWayAroundTheEarth) {
  std::mt19937_64 random(3);
  for (int i = 0; i < 20000; ++i) {
    const auto point = random_point(random);
    const GeoPoint opposite{point.longitude - std::copysign(180, point.longitude), -point.latitude};
    ASSERT_NEAR(meters_between(point, opposite), 20020734, 1);
  }
}

}  // namespace
}  // namespace kiwi
