// A replicated lock service, with all of its members in one process. It grows from three members to five,
// loses its leader, and catches that member up by snapshot.
//
//   lock_service [DIR]     DIR must not exist; exit code 0: everything was as expected

#include <algorithm>
#include <caf/io/middleman.hpp>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <kiwi/simple_client.hpp>
#include <map>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "free_port.hpp"
#include "lock_table.hpp"

namespace locks {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kHourMs = 3'600'000;

void check(bool holds, const std::string& claim) {
  if (!holds)
    throw std::runtime_error("not true: " + claim);
  std::cout << claim << '\n';
}

template <class Condition>
void wait_until(const std::string& claim, Condition holds) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  bool held = false;
  while (!(held = holds()) && std::chrono::steady_clock::now() < deadline) std::this_thread::sleep_for(10ms);
  check(held, claim);
}

class LockService {
 public:
  LockService(caf::actor_system& system, std::string dir) : system_(system), dir_(std::move(dir)) {
    for (int id = 1; id <= 5; ++id) members_.push_back({kiwi::NodeId(id), {"127.0.0.1", 0, free_port()}});
  }

  void start_with_three() {
    for (int id = 1; id <= 3; ++id) start(id);
    wait_until("three members are ready",
               [&] { return everyone([](const auto& member) { return member.ready; }); });
    alice_ = acquire(1, {"printer", "alice", kHourMs});
    check(alice_.owner == "alice", "alice gets the lock from member 1");
    check(acquire(2, {"printer", "bob", kHourMs}).owner == "alice", "member 2 refuses it to bob");
  }

  void grow_to_five() {
    for (int id = 4; id <= 5; ++id) {
      start(id);
      value_of(nodes_.at(1).call(kiwi::AddMember{members_[id - 1]}));
      wait_until("member " + std::to_string(id) + " votes", [&] {
        return everyone([&](const auto& member) {
          return std::ssize(member.membership.voters) == id && !member.changing;
        });
      });
    }
    const auto lease = value_of(kiwi::query<LockTable>(nodes_.at(5), LastLease{"printer"}));
    check(lease && lease->token == alice_.token, "member 5 knows alice's lease");
  }

  void lose_the_leader() {
    wait_until("a member leads", [&] { return (lost_ = static_cast<int>(status(1).leader.value)) != 0; });
    nodes_.erase(lost_);  // stops it
    const int survivor = nodes_.begin()->first;
    check(acquire(survivor, {"printer", "alice", 100}).token == alice_.token,
          "that member is gone, and alice renews her lease for 100 ms");
    wait_until("the lease expires, and bob gets the lock", [&] {
      bob_ = acquire(survivor, {"printer", "bob", kHourMs});
      return bob_.owner == "bob";
    });
    check(bob_.token > alice_.token, "bob's fencing token is larger");
    check(!value_of(kiwi::propose<LockTable>(nodes_.at(survivor), Release{"printer", alice_.token})),
          "alice's token no longer releases the lock");
  }

  void catch_up_by_snapshot() {
    wait_until("the others purge what the lost member has missed", [&] {
      for (int i = 0; i < 20; ++i) acquire(nodes_.begin()->first, {"scanner", "carol", kHourMs});
      return everyone([&](const auto& member) { return member.purged.value > bob_.token; });
    });
    start(lost_);
    wait_until("it comes back and receives a snapshot", [&] {
      const auto member = status(lost_);
      return member.ready && member.snapshots_received > 0 && member.applied.value > bob_.token;
    });
    const auto lease =
        value_of(kiwi::query<LockTable>(nodes_.at(lost_), LastLease{"printer"}, /*stale=*/true));
    check(lease && lease->token == bob_.token, "its own copy has bob's lease");
    check(value_of(kiwi::propose<LockTable>(nodes_.at(lost_), Release{"printer", bob_.token})),
          "bob releases the lock there");
  }

 private:
  void start(int id) {
    kiwi::NodeOptions options;
    options.dir = dir_ + "/" + std::to_string(id);
    options.id = members_[id - 1].id;
    options.address = members_[id - 1].address;
    if (id <= 3)
      options.initial_cluster = {members_[0], members_[1], members_[2]};
    options.make_machine = kiwi::simple_machine<LockTable>();
    options.log_keep_entries = 50;  // so that this short run needs a snapshot
    options.request_timeout_ms = 60'000;
    nodes_.emplace(id, value_of(kiwi::Node::open(system_, options)));
  }

  Lease acquire(int id, const Acquire& request) {
    return value_of(kiwi::propose<LockTable>(nodes_.at(id), request));
  }

  kiwi::NodeSummary status(int id) {
    return value_of(nodes_.at(id).call(kiwi::GetStatus{.with_storage = true}));
  }

  template <class Predicate>
  bool everyone(Predicate holds) {
    return std::ranges::all_of(nodes_, [&](const auto& node) { return holds(status(node.first)); });
  }

  template <class T>
  T value_of(caf::expected<T> result) {
    if (!result)
      throw std::runtime_error(system_.render(result.error()));
    return std::move(*result);
  }

  caf::actor_system& system_;
  std::string dir_;
  std::vector<kiwi::Member> members_;
  std::map<int, kiwi::Node> nodes_;  // those that run
  int lost_ = 0;
  Lease alice_, bob_;
};

}  // namespace
}  // namespace locks

int main(int argc, char** argv) try {
  const std::string dir = argc > 1 ? argv[1] : "lock_service.data";
  if (std::filesystem::exists(dir))
    throw std::runtime_error(dir + " exists already");

  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  config.set("scheduler.policy", caf::atom("sharing"));
  kiwi::register_errors(config);
  caf::actor_system system(config);

  locks::LockService service(system, dir);
  service.start_with_three();
  service.grow_to_five();
  service.lose_the_leader();
  service.catch_up_by_snapshot();
  return 0;
} catch (const std::exception& error) {
  std::cerr << "lock_service: " << error.what() << '\n';
  return 1;
}
