// Kiwi's Redis machine passes the conformance suite, and broken machines fail the check that is about their
// fault. The lock service's test is beside it, in examples/.

#include <gmock/gmock.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <kiwi/testing/conformance.hpp>
#include <sstream>

#include "broken_machines.hpp"
#include "failure_of.hpp"
#include "messages/codec.hpp"
#include "statemachine/redis/redis_machine.hpp"
#include "statemachine/simple/simple_state_machine.hpp"

namespace kiwi {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Bug = BuggySum::Bug;

/// One of `forms`, with a digit for each '#'.
TestedMachine::Generator redis_commands(std::vector<std::string> forms) {
  return [forms = std::move(forms)](std::mt19937_64& random) {
    auto form = forms[random() % forms.size()];
    for (auto& c : form) c = c == '#' ? static_cast<char>('1' + random() % 3) : c;
    ClientRequest request;
    std::istringstream words(form);
    for (std::string word; words >> word;) request.command.args.push_back(Bytes::copy_of(word));
    return encode_request(request).str();
  };
}

TestedMachine tested_redis() {
  const auto open = [](const MachineLocation& where) -> Result<std::unique_ptr<StateMachine>> {
    RedisMachineOptions options;
    options.dir = where.dir;
    options.env = where.env;
    options.simulated = static_cast<bool>(where.run_jobs);
    options.run_queued_jobs = where.run_jobs;
    options.block_cache_bytes = options.record_cache_bytes = 1u << 20;
    return RedisMachine::open(options, where.initial);
  };
  return {
      .open = open,
      .command = redis_commands({"SET k# #", "SET k# ## PX #00", "INCR k#", "DEL k#", "HSET h# f# ##",
                                 "RPUSH l# # #", "LPOP l#", "SADD s# ## ## ##", "SPOP s#", "ZINCRBY z# # m#",
                                 "XADD x# * f #"}),
      .query = redis_commands({"GET k#", "PTTL k#", "HGETALL h#", "LRANGE l# 0 -1", "SCARD s#", "XLEN x#"})};
}

KIWI_CONFORMANCE_SUITE(RedisStateMachine, state_machine_checks(tested_redis()));

TEST(BrokenMachine, RepliesDiffer) {
  EXPECT_THAT(failure_of(state_machine_checks(sum_with(Bug::reply_not_deterministic)), "determinism"),
              AllOf(HasSubstr("entry 4, "), HasSubstr("got the reply"), HasSubstr("static variable")));
}

TEST(BrokenMachine, HiddenStateDiffers) {
  EXPECT_THAT(failure_of(state_machine_checks(sum_with(Bug::state_not_deterministic)), "determinism"),
              HasSubstr("what save() writes"));
}

TEST(BrokenMachine, SavesTooLittle) {
  const auto checks = state_machine_checks(sum_with(Bug::forgets_in_save));
  EXPECT_EQ(failure_of(checks, "determinism"), "");
  EXPECT_THAT(failure_of(checks, "replay"), AllOf(HasSubstr("closed after flush()"), HasSubstr("the query")));
  EXPECT_THAT(failure_of(checks, "snapshot"), HasSubstr("after install_snapshot()"));
}

/// Reports syncs of files that it never makes.
class WithoutSyncs final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "WithoutSyncs"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    auto status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok())
      *file = std::make_unique<File>(std::move(*file));
    return status;
  }

 private:
  struct File final : rocksdb::FSWritableFileOwnerWrapper {
    using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;
    rocksdb::IOStatus Sync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override { return {}; }
    rocksdb::IOStatus Fsync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override { return {}; }
  };
};

TEST(BrokenMachine, DoesNotSync) {
  std::vector<std::unique_ptr<rocksdb::Env>> envs;
  auto machine = sum_with(Bug::none);
  machine.open = [&envs, sound = std::exchange(machine.simple, {})](const MachineLocation& where) {
    envs.push_back(rocksdb::NewCompositeEnv(std::make_shared<WithoutSyncs>(where.env->GetFileSystem())));
    return open_simple_machine(sound, envs.back().get(), where.dir, where.initial);
  };
  const auto checks = state_machine_checks(machine);
  EXPECT_EQ(failure_of(checks, "replay"), "");
  EXPECT_THAT(failure_of(checks, "power_failure"),
              AllOf(HasSubstr("power failure before"), HasSubstr("be synced")));
  EXPECT_THAT(failure_of(checks, "power_failure_in_install"), HasSubstr("power failure before"));
}

TEST(BrokenMachine, IsNotGiven) {
  EXPECT_THAT(failure_of(state_machine_checks({}), "replay"), HasSubstr("either `simple` or `open`"));
}

}  // namespace
}  // namespace kiwi
