// Writes each type in its plain form, a count and the elements. Redis packs small values as it loads them.

#include <bit>

#include "statemachine/commands/dump/rdb_stream.hpp"
#include "statemachine/commands/dump/rdb_value.hpp"
#include "statemachine/types/hash.hpp"
#include "statemachine/types/list.hpp"
#include "statemachine/types/set.hpp"
#include "statemachine/types/sorted_set.hpp"
#include "statemachine/types/string_value.hpp"

namespace kiwi::rdb {
namespace {

void write_list(const List& list, Writer& out) {
  out.type(Type::list);
  out.length(list.size());
  for (auto at = list.at(0); at.valid(); at.next()) out.string(at.value());
}

void write_set(const Set& set, Writer& out) {
  out.type(Type::set);
  out.length(set.size());
  for (auto at = set.members().at(0); at.valid(); at.next()) out.string(Set::member_at(at));
}

void write_hash(const Hash& hash, Writer& out) {
  out.type(Type::hash);
  out.length(hash.size());
  hash.for_each([&](std::string_view field, std::string_view value) {
    out.string(field);
    out.string(value);
  });
}

/// From the highest score down, which Redis loads fastest.
void write_sorted_set(const SortedSet& set, Writer& out) {
  out.type(Type::zset_2);
  out.length(set.size());
  for (auto at = set.at(set.size() - 1); at.valid(); at.previous()) {
    out.string(SortedSet::member_at(at));
    out.little_endian(std::bit_cast<std::uint64_t>(SortedSet::score_at(at)), sizeof(double));
  }
}

}  // namespace

void write_value(Transaction& tx, std::string_view key, ValueType type, Writer& out) {
  switch (type) {
    case ValueType::string:
      out.type(Type::string);
      return out.string(read_string(tx, key).value_or(Bytes()).view());
    case ValueType::list:
      return write_list(List(tx.open(key, type)), out);
    case ValueType::set:
      return write_set(Set(tx.open(key, type)), out);
    case ValueType::hash:
      return write_hash(Hash(tx.open(key, type)), out);
    case ValueType::zset:
      return write_sorted_set(SortedSet(tx.open(key, type)), out);
    case ValueType::stream:
      return write_stream(tx.open(key, type), out);
  }
}

}  // namespace kiwi::rdb
