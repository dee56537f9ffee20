#pragma once

// GoogleTest suites for a log store or a state machine. Link kiwi::conformance and your own GoogleTest.
//
//   KIWI_CONFORMANCE_SUITE(MyLog, kiwi::log_store_checks(my_log_storage()));
//   KIWI_CONFORMANCE_SUITE(MyMachine, kiwi::state_machine_checks(my_tested_machine()));

#include <gtest/gtest.h>

#include <ostream>
#include <string>

#include "kiwi/testing/checks.hpp"

namespace kiwi {

// NOLINTNEXTLINE(readability-identifier-naming): GoogleTest looks for this name
inline void PrintTo(const ConformanceCheck& check, std::ostream* out) { *out << check.name; }

}  // namespace kiwi

/// One test for each check, named SUITE.Conforms/CHECK.
#define KIWI_CONFORMANCE_SUITE(suite, ...)                                    \
  class suite : public ::testing::TestWithParam<::kiwi::ConformanceCheck> {}; \
  TEST_P(suite, Conforms) {                                                   \
    const std::string failure = GetParam().run();                             \
    EXPECT_TRUE(failure.empty()) << failure;                                  \
  }                                                                           \
  INSTANTIATE_TEST_SUITE_P(, suite, ::testing::ValuesIn(__VA_ARGS__), ::testing::PrintToStringParamName())
