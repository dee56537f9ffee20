// Who is next when the replica has enough work.

#include "actors/clients/admission.hpp"

#include <gtest/gtest.h>

#include <map>

namespace kiwi::test {
namespace {

struct AdmissionTest : testing::Test {
  std::uint64_t next_client(std::uint64_t now_ms = 0) { return admission.next(now_ms).value().client; }

  Admission admission{{.weight = 1000, .wait_ms = 100}};
};

TEST_F(AdmissionTest, NobodyIsNextUntilThereIsRoom) {
  admission.charge(1000);
  EXPECT_FALSE(admission.open());
  admission.join(7, 50, 0);
  EXPECT_FALSE(admission.next(0));
  admission.release(1);
  EXPECT_FALSE(admission.open()) << "who comes now does not pass who waits";
  EXPECT_EQ(next_client(), 7u);
  EXPECT_TRUE(admission.open());
}

TEST_F(AdmissionTest, EqualOnesGoInTheOrderInWhichTheyCame) {
  admission.join(3, 50, 0);
  const auto gone = admission.join(2, 50, 0);
  admission.join(1, 50, 0);
  admission.leave(gone);
  EXPECT_EQ(next_client(), 3u);
  EXPECT_EQ(next_client(), 1u);
}

TEST_F(AdmissionTest, LittleInputOvertakesMuch) {
  for (std::uint64_t client = 1; client <= 100; ++client) admission.join(client, 16'000, 0);
  EXPECT_EQ(next_client(), 1u);
  admission.join(999, 500, 0);
  EXPECT_EQ(next_client(), 999u);
}

TEST_F(AdmissionTest, ThoseThatAskAllTheTimeGetSharesOfBytesOfOneOrder) {
  std::map<std::uint64_t, double> served;  // a client's number is the size of its input
  for (const std::uint64_t bytes : {500u, 2000u, 8000u, 16'000u}) admission.join(bytes, bytes, 0);
  for (int i = 0; i < 10'000; ++i) {
    const auto bytes = next_client();
    served[bytes] += static_cast<double>(bytes);
    admission.join(bytes, bytes, 0);
  }
  for (const auto bytes : {2000u, 8000u, 16'000u}) EXPECT_GT(served[bytes], served[500] / 4) << bytes;
  for (const auto bytes : {2000u, 8000u, 16'000u}) EXPECT_LT(served[bytes], served[500] * 4) << bytes;
}

TEST_F(AdmissionTest, WhoHasWaitedTooLongIsNextAndRefusedUnlessThereIsRoom) {
  admission.charge(1000);
  admission.join(1, 16'000, 0);
  admission.join(2, 16'000, 10);
  admission.join(3, 50, 90);
  EXPECT_FALSE(admission.next(99));
  EXPECT_EQ(admission.next(100).value().verdict, Admission::Verdict::refused);
  EXPECT_FALSE(admission.next(100));
  admission.release(1000);
  const auto turn = admission.next(110).value();
  EXPECT_EQ(turn.client, 2u);
  EXPECT_EQ(turn.verdict, Admission::Verdict::admitted);
}

}  // namespace
}  // namespace kiwi::test
