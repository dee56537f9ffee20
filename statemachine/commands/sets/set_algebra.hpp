#pragma once

// Union, intersection and difference of the sets at some keys. All sets have one order of members, so a
// result comes member by member in that order, and nothing is collected on the way.

#include <functional>
#include <span>
#include <string_view>

#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

/// Takes the member_key() of a member of the result. False: no more are wanted.
using MemberKeySink = std::function<bool(std::string_view)>;

/// These require at least one key. They throw WRONGTYPE for any of the keys before they give a member.
void unite_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink);
void intersect_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink);
/// The first set without the others.
void subtract_sets(Transaction& tx, std::span<const Bytes> keys, const MemberKeySink& sink);

}  // namespace kiwi
