#pragma once

// Streams in Redis' RDB format. Numbers are lengths (rdb_io.hpp) unless marked; [2] to [5] tell from which
// of the five forms on a part is there.
//
//   stream:    nodes | for each: string with the raw base ID | string with a listpack |
//              entries | last ID | [2] first ID | [2] highest deleted ID | [2] entries added | groups | each
//              group | [4] idempotence: duration | size | producers | each producer | two counters
//   listpack:  live entries | deleted entries | n | n common fields | 0 | each entry
//   entry:     flags | ID less the base ID, by parts | values for the common fields, or n and n pairs |
//              how many elements these were
//   group:     name | last ID | [2] entries read | pending | for each: raw ID | le64 time | deliveries |
//              consumers | each consumer | [5] entries that XNACK released | their raw IDs
//   consumer:  name | le64 time seen | [3] le64 time active | pending | their raw IDs
//
// An ID is two numbers, a raw ID two be64.

#include "statemachine/commands/dump/rdb_io.hpp"
#include "statemachine/transaction/collection.hpp"

namespace kiwi::rdb {

/// Flags of an entry.
inline constexpr std::uint64_t kDeletedEntry = 1;
inline constexpr std::uint64_t kCommonFields = 2;

/// In the second form.
void write_stream(Collection& collection, Writer& out);

}  // namespace kiwi::rdb
