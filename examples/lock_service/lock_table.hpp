#pragma once

// The state machine of the lock service: locks with leases and fencing tokens.

#include <cereal/types/map.hpp>
#include <cereal/types/optional.hpp>
#include <cstdint>
#include <kiwi/simple_machine.hpp>
#include <map>
#include <optional>
#include <string>
#include <variant>

namespace locks {

struct Lease {
  std::string owner;
  std::uint64_t token = 0;  // larger than that of any earlier holder: a resource can fence those off
  std::uint64_t expires_ms = 0;
  void serialize(auto& archive) { archive(owner, token, expires_ms); }
};

struct Acquire {  // or renew
  std::string lock, owner;
  std::uint32_t lease_ms = 0;
  void serialize(auto& archive) { archive(lock, owner, lease_ms); }
};

struct Release {
  std::string lock;
  std::uint64_t token = 0;
  void serialize(auto& archive) { archive(lock, token); }
};

struct LastLease {  // it may have expired
  std::string lock;
  void serialize(auto& archive) { archive(lock); }
};

class LockTable {
 public:
  using Command = std::variant<Acquire, Release>;
  using Query = std::variant<LastLease>;

  /// The lease that holds afterwards: the caller's, or that of who was first.
  Lease apply(const Acquire& acquire, const kiwi::ApplyContext& context) {
    auto& lease = leases_[acquire.lock];
    if (lease.expires_ms <= context.now_ms)
      lease = {acquire.owner, context.index, 0};
    if (lease.owner == acquire.owner)
      lease.expires_ms = context.now_ms + acquire.lease_ms;
    return lease;
  }

  bool apply(const Release& release, const kiwi::ApplyContext&) {
    const auto lease = query({release.lock});
    return lease && lease->token == release.token && leases_.erase(release.lock) > 0;
  }

  std::optional<Lease> query(const LastLease& last) const {
    const auto found = leases_.find(last.lock);
    return found == leases_.end() ? std::nullopt : std::optional(found->second);
  }

  void save(std::ostream& out) const { cereal::PortableBinaryOutputArchive{out}(leases_); }
  void load(std::istream& in) { cereal::PortableBinaryInputArchive{in}(leases_); }

 private:
  std::map<std::string, Lease> leases_;
};

}  // namespace locks
