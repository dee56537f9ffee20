#include "http/access.hpp"

#include <gtest/gtest.h>

#include <random>

namespace kiwi::http {
namespace {

unsigned status_for(const Request& request, const AccessRules& rules) {
  return rejection_of(request, rules).value_or(Response{}).status;
}

Request by_host(std::string host) { return {.path = "/", .host = std::move(host)}; }

AccessRules without_password() {
  return {[](const Credentials& c) { return c.user == "default"; }, false, {"kiwi-1.example"}};
}

AccessRules with_password() {
  return {[](const Credentials& c) { return c.user == "ops" && c.password == "secret"; }};
}

TEST(Access, WithoutAPasswordOnlyTheNodesOwnNamesAreAdmitted) {
  for (const char* host :
       {"127.0.0.1:8001", "10.0.0.1", "[::1]:8001", "[fe80::1]", "LocalHost:1", "KIWI-1.example:80"})
    EXPECT_EQ(status_for(by_host(host), without_password()), 200) << host;
  for (const char* host : {"other.example", "127.0.0.1.other.example:8001", "localhost.other.example",
                           "kiwi-1.example.org", "[other.example]", "[", ":", ""})
    EXPECT_EQ(status_for(by_host(host), without_password()), 403) << host;
}

TEST(Access, NoNameInAnotherDomainIsAdmitted) {
  const std::vector<std::string> labels = {"127", "0", "1", "localhost", "kiwi-1", "example", "0x7f", "ffff"};
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same cases in every run
  for (int i = 0; i < 2000; ++i) {
    std::string host;
    for (auto n = random() % 6; n > 0; --n) host += labels[random() % labels.size()] + ".";
    host += random() % 2 == 0 ? "test" : "test:8001";
    ASSERT_EQ(status_for(by_host(host), without_password()), 403) << host;
  }
}

TEST(Access, MadeUpCredentialsDoNotGetAroundThat) {
  auto request = by_host("other.example");
  request.credentials = Credentials{"default", "anything"};
  EXPECT_EQ(status_for(request, without_password()), 403);
}

TEST(Access, APasswordIsAskedForAndAdmitsUnderAnyName) {
  auto request = by_host("proxy.example");
  EXPECT_EQ(status_for(request, with_password()), 401);
  request.credentials = Credentials{"ops", "wrong"};
  EXPECT_EQ(status_for(request, with_password()), 401);
  request.credentials = Credentials{"ops", "secret"};
  EXPECT_EQ(status_for(request, with_password()), 200);
  request.fetch_site = "same-site";  // another port of the host, with the credentials that the browser keeps
  EXPECT_EQ(status_for(request, with_password()), 403);
}

TEST(Access, FailsClosed) {
  EXPECT_EQ(status_for(by_host("127.0.0.1"), AccessRules{}), 403);
  auto rules = without_password();
  rules.needs_password = true;
  auto request = by_host("127.0.0.1");
  EXPECT_EQ(status_for(request, rules), 403);
  rules.permits = [](const Credentials& c) { return c.user == "nopass"; };
  request.credentials = Credentials{"nopass", "anything"};
  EXPECT_EQ(status_for(request, rules), 403);
}

}  // namespace
}  // namespace kiwi::http
