#pragma once

// Hashes, sets and sorted sets find a member under be32(upper half of its hash) | member. In that order a
// scan's cursor is an integer that stays good while the collection changes, and that means the same on every
// node.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "statemachine/transaction/tree.hpp"

namespace kiwi {

inline constexpr std::size_t kMemberHashBytes = 4;

std::string member_key(std::string_view member);
inline std::string_view member_of(std::string_view key) { return key.substr(kMemberHashBytes); }

/// Visits about `count` members from `cursor` on, and gives the next cursor; 0 begins and ends. A member that
/// is there during the whole scan is visited exactly once.
std::uint64_t scan_members(const Tree& tree, std::uint64_t cursor, std::uint64_t count,
                           const std::function<void(const Tree::Cursor&)>& visit);

}  // namespace kiwi
