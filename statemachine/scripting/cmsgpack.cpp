// The library `cmsgpack`: MessagePack without its binary and extension types, as Redis has it.

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>

#include "statemachine/scripting/libraries.hpp"

namespace kiwi::lua {
namespace {

/// A table below so many others is packed as nil, which also ends cycles.
constexpr int kMostPackedDepth = 16;
constexpr int kMostUnpackedDepth = 1000;

/// First bytes. Where a type comes in several widths, the wider ones follow it.
enum Tag : std::uint8_t {
  kShortMap = 0x80,
  kShortArray = 0x90,
  kShortString = 0xa0,
  kNil = 0xc0,
  kFalse = 0xc2,
  kTrue = 0xc3,
  kFloat = 0xca,
  kDouble = 0xcb,
  kUnsigned8 = 0xcc,
  kSigned8 = 0xd0,
  kString8 = 0xd9,
  kArray16 = 0xdc,
  kMap16 = 0xde,
  kShortNegative = 0xe0,
};

/// Takes the first width from `bytes` on that holds `magnitude`.
void pack_tagged(Output& out, unsigned tag, std::size_t bytes, std::uint64_t value, std::uint64_t magnitude) {
  for (; bytes < 8 && magnitude >> (8 * bytes) != 0; bytes *= 2) ++tag;
  out.add(static_cast<char>(tag));
  out.add_integer(value, bytes, true);
}

void pack_number(Output& out, double number) {
  const auto integer = to_int64(number);
  const auto bits = static_cast<std::uint64_t>(integer);
  if (static_cast<double>(integer) != number) {
    const auto narrow = static_cast<float>(number);
    if (static_cast<double>(narrow) == number)
      return pack_tagged(out, kFloat, 4, std::bit_cast<std::uint32_t>(narrow), 0);
    return pack_tagged(out, kDouble, 8, std::bit_cast<std::uint64_t>(number), 0);
  }
  if (integer >= -32 && integer < 128)
    return out.add(static_cast<char>(integer));
  pack_tagged(out, integer < 0 ? kSigned8 : kUnsigned8, 1, bits, integer < 0 ? ~bits << 1 : bits);
}

void pack_value(lua_State* state, Output& out, int depth);

void pack_table(lua_State* state, Output& out, int depth) {
  luaL_checkstack(state, 4, "in function cmsgpack.pack");
  std::uint64_t count = 0;
  double largest = 0;
  bool is_array = true;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1), ++count) {
    const double key = lua_type(state, -2) == LUA_TNUMBER ? lua_tonumber(state, -2) : 0;
    is_array = is_array && key >= 1 && key == std::floor(key);
    largest = std::max(largest, key);
  }
  is_array = is_array && largest == static_cast<double>(count);
  if (count < 16)
    out.add(static_cast<char>((is_array ? kShortArray : kShortMap) | count));
  else
    pack_tagged(out, is_array ? kArray16 : kMap16, 2, count, count);
  if (is_array) {
    for (int i = 1; i <= static_cast<int>(count); ++i) {
      lua_rawgeti(state, -1, i);
      pack_value(state, out, depth + 1);
    }
    return;
  }
  for (lua_pushnil(state); lua_next(state, -2) != 0;) {
    lua_pushvalue(state, -2);
    pack_value(state, out, depth + 1);
    pack_value(state, out, depth + 1);
  }
}

/// Pops it.
void pack_value(lua_State* state, Output& out, int depth) {
  const int type = lua_type(state, -1);
  if (type == LUA_TSTRING) {
    const auto text = text_at(state, -1);
    if (text.size() < 32)
      out.add(static_cast<char>(kShortString | text.size()));
    else
      pack_tagged(out, kString8, 1, text.size(), text.size());
    out.add(text);
  } else if (type == LUA_TNUMBER) {
    pack_number(out, lua_tonumber(state, -1));
  } else if (type == LUA_TBOOLEAN) {
    out.add(static_cast<char>(lua_toboolean(state, -1) != 0 ? kTrue : kFalse));
  } else if (type == LUA_TTABLE && depth < kMostPackedDepth) {
    pack_table(state, out, depth);
  } else {
    out.add(static_cast<char>(kNil));
  }
  lua_pop(state, 1);
}

int pack_messages(lua_State* state) {
  const int count = lua_gettop(state);
  luaL_argcheck(state, count > 0, 0, "MessagePack pack needs input.");
  Output out;
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(state, i);
    pack_value(state, out, 0);
  }
  push(state, out.view());
  return 1;
}

class Unpacker {
 public:
  Unpacker(lua_State* state, std::string_view input) : state_(state), rest_(input) {}
  std::size_t bytes_left() const { return rest_.size(); }

  void push_value(int depth) {
    charge(2);
    luaL_checkstack(state_, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    if (depth > kMostUnpackedDepth)
      raise(state_, "Too deeply nested data in input.");
    const unsigned tag = static_cast<std::uint8_t>(take(1)[0]);
    const auto among = [&](unsigned first, unsigned count) { return tag >= first && tag < first + count; };
    if (tag < kShortMap || tag >= kShortNegative)
      return lua_pushinteger(state_, static_cast<std::int8_t>(tag));
    if (among(kShortMap, 16) || among(kMap16, 2))
      return push_map(tag < kNil ? tag - kShortMap : number(2u << (tag - kMap16)), depth);
    if (among(kShortArray, 16) || among(kArray16, 2))
      return push_array(tag < kNil ? tag - kShortArray : number(2u << (tag - kArray16)), depth);
    if (among(kShortString, 32) || among(kString8, 3))
      return push(state_, take(tag < kNil ? tag - kShortString : number(1u << (tag - kString8))));
    if (among(kUnsigned8, 4))
      return lua_pushnumber(state_, static_cast<double>(number(1u << (tag - kUnsigned8))));
    if (among(kSigned8, 4)) {
      const unsigned bytes = 1u << (tag - kSigned8);
      const unsigned unused = 64 - 8 * bytes;
      return lua_pushinteger(state_, static_cast<std::int64_t>(number(bytes) << unused) >> unused);
    }
    push_simple(tag);
  }

 private:
  void push_simple(unsigned tag) {
    if (tag == kNil)
      return lua_pushnil(state_);
    if (tag == kFalse || tag == kTrue)
      return lua_pushboolean(state_, tag == kTrue ? 1 : 0);
    if (tag == kFloat)
      return lua_pushnumber(state_, std::bit_cast<float>(static_cast<std::uint32_t>(number(4))));
    if (tag != kDouble)
      raise(state_, "Bad data format in input.");
    lua_pushnumber(state_, std::bit_cast<double>(number(8)));
  }

  void push_array(std::uint64_t count, int depth) {
    lua_newtable(state_);
    for (std::uint64_t i = 1; i <= count; ++i) {
      push_value(depth + 1);
      lua_rawseti(state_, -2, static_cast<int>(i));
    }
  }

  void push_map(std::uint64_t count, int depth) {
    lua_newtable(state_);
    for (; count > 0; --count) {
      push_value(depth + 1);
      push_value(depth + 1);
      lua_rawset(state_, -3);
    }
  }

  std::string_view take(std::uint64_t bytes) {
    if (bytes > rest_.size())
      raise(state_, "Missing bytes in input.");
    const auto taken = rest_.substr(0, bytes);
    rest_.remove_prefix(bytes);
    return taken;
  }
  std::uint64_t number(unsigned bytes) { return read_integer(take(bytes), true); }

  lua_State* state_;
  std::string_view rest_;
};

/// Gives the values; before them the next offset (-1 at the end), unless both numbers are 0.
int unpack_messages(lua_State* state, lua_Integer limit, lua_Integer offset) {
  const auto input = text_argument(state, 1);
  if (offset < 0 || limit < 0)
    raise(state, "Invalid request to unpack with offset of " + std::to_string(offset) + " and limit of " +
                     std::to_string(input.size()) + ".");
  if (static_cast<std::size_t>(offset) > input.size())
    raise(state, "Start offset " + std::to_string(offset) + " greater than input length " +
                     std::to_string(input.size()) + ".");
  lua_settop(state, 1);
  const bool all = limit == 0 && offset == 0;
  Unpacker unpacker(state, input.substr(static_cast<std::size_t>(offset)));
  for (; unpacker.bytes_left() > 0 && (all || limit > 0); --limit) unpacker.push_value(0);
  if (!all) {
    const auto left = unpacker.bytes_left();
    lua_pushinteger(state, left == 0 ? -1 : static_cast<lua_Integer>(input.size() - left));
    lua_insert(state, 2);
  }
  return lua_gettop(state) - 1;
}

}  // namespace

void open_cmsgpack(lua_State* state) {
  static constexpr luaL_Reg kFunctions[] = {
      {"pack", pack_messages},
      {"unpack", [](lua_State* s) { return unpack_messages(s, 0, 0); }},
      {"unpack_one", [](lua_State* s) { return unpack_messages(s, 1, luaL_optinteger(s, 2, 0)); }},
      {"unpack_limit",
       [](lua_State* s) {
         const auto limit = luaL_checkinteger(s, 2);
         return unpack_messages(s, limit, luaL_optinteger(s, 3, 0));
       }},
      {nullptr, nullptr}};
  luaL_register(state, "cmsgpack", kFunctions);
  lua_pop(state, 1);
}

}  // namespace kiwi::lua
