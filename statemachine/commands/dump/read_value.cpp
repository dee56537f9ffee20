#include "statemachine/commands/dump/read_value.hpp"

#include <bit>
#include <cmath>
#include <limits>

#include "statemachine/commands/common/double_text.hpp"

namespace kiwi::rdb {
namespace {

/// What a node of a quicklist is: one long element, or a listpack.
constexpr std::uint64_t kPlainNode = 1;
constexpr std::uint64_t kPackedNode = 2;
constexpr std::size_t kMostScoreChars = 252;

template <class Add>
void for_each_packed(Reader& in, Packing packing, Add add) {
  WorkingMemory memory(in.budget());
  for (const auto& element : in.packed(packing, memory)) add(element);
}

template <class Add>
void for_each_packed_pair(Reader& in, Packing packing, Add add) {
  WorkingMemory memory(in.budget());
  const auto elements = in.packed(packing, memory);
  require(elements.size() % 2 == 0, "a field or member has no value");
  for (std::size_t i = 0; i < elements.size(); i += 2) add(elements[i], elements[i + 1]);
}

void read_list(Reader& in, Type type, ValueSink& sink) {
  const auto add = [&](std::string_view element) { sink.list_element(element); };
  if (type == Type::list_ziplist)
    return for_each_packed(in, Packing::ziplist, add);
  for (auto count = in.length(); count > 0; --count) {
    if (type == Type::list_quicklist) {
      for_each_packed(in, Packing::ziplist, add);
      continue;
    }
    const auto node = type == Type::list ? kPlainNode : in.length();
    require(node == kPlainNode || node == kPackedNode, "a quicklist has an unknown kind of node");
    if (node == kPlainNode)
      add(in.string());
    else
      for_each_packed(in, Packing::listpack, add);
  }
}

void read_set(Reader& in, Type type, ValueSink& sink) {
  const auto add = [&](std::string_view member) { sink.set_member(member); };
  if (type != Type::set)
    return for_each_packed(in, type == Type::set_intset ? Packing::intset : Packing::listpack, add);
  for (auto count = in.length(); count > 0; --count) add(in.string());
}

void read_hash(Reader& in, Type type, ValueSink& sink) {
  const auto add = [&](std::string_view field, std::string_view value) { sink.hash_field(field, value); };
  if (type == Type::hash_zipmap)
    return for_each_packed_pair(in, Packing::zipmap, add);
  if (type != Type::hash)
    return for_each_packed_pair(in, type == Type::hash_ziplist ? Packing::ziplist : Packing::listpack, add);
  for (auto count = in.length(); count > 0; --count) {
    const auto field = in.string();
    add(field, in.string());
  }
}

/// NaN if it is none.
double score_from_text(std::string_view text) {
  const auto score = text.size() <= kMostScoreChars ? parse_double(text) : std::nullopt;
  return score.value_or(std::numeric_limits<double>::quiet_NaN());
}

/// The length of a text, or one of three lengths that stand for a value.
double read_text_score(Reader& in) {
  using Limits = std::numeric_limits<double>;
  constexpr double kSpecial[] = {Limits::quiet_NaN(), Limits::infinity(), -Limits::infinity()};
  const std::size_t length = in.byte();
  return length <= kMostScoreChars ? score_from_text(in.take(length))
                                   : kSpecial[length - kMostScoreChars - 1];
}

void read_sorted_set(Reader& in, Type type, ValueSink& sink) {
  const auto add = [&](std::string_view member, double score) {
    require(!std::isnan(score), "a score is not a number");
    sink.scored_member(member, score);
  };
  if (type == Type::zset_ziplist || type == Type::zset_listpack)
    return for_each_packed_pair(
        in, type == Type::zset_ziplist ? Packing::ziplist : Packing::listpack,
        [&](std::string_view member, std::string_view score) { add(member, score_from_text(score)); });
  for (auto count = in.length(); count > 0; --count) {
    const auto member = in.string();
    add(member, type == Type::zset ? read_text_score(in) : std::bit_cast<double>(in.little_endian(8)));
  }
}

}  // namespace

data_format::ValueType value_type_of(Type type) {
  using data_format::ValueType;
  switch (type) {
    case Type::string:
      return ValueType::string;
    case Type::list:
    case Type::list_ziplist:
    case Type::list_quicklist:
    case Type::list_quicklist_2:
      return ValueType::list;
    case Type::set:
    case Type::set_intset:
    case Type::set_listpack:
      return ValueType::set;
    case Type::hash:
    case Type::hash_zipmap:
    case Type::hash_ziplist:
    case Type::hash_listpack:
      return ValueType::hash;
    case Type::zset:
    case Type::zset_2:
    case Type::zset_ziplist:
    case Type::zset_listpack:
      return ValueType::zset;
    case Type::stream:
    case Type::stream_2:
    case Type::stream_3:
    case Type::stream_4:
    case Type::stream_5:
      return ValueType::stream;
  }
  throw Unsupported("the type of the value is unknown, or that of a module");
}

void read_value(Reader& in, Type type, ValueSink& sink) {
  using data_format::ValueType;
  switch (value_type_of(type)) {
    case ValueType::string:
      return sink.string(in.string());
    case ValueType::list:
      return read_list(in, type, sink);
    case ValueType::set:
      return read_set(in, type, sink);
    case ValueType::hash:
      return read_hash(in, type, sink);
    case ValueType::zset:
      return read_sorted_set(in, type, sink);
    case ValueType::stream:
      return read_stream(in, type, sink);
  }
}

}  // namespace kiwi::rdb
