// The library `struct`, with the sizes and the byte order of x86-64.

#include <algorithm>
#include <bit>
#include <limits>

#include "statemachine/scripting/libraries.hpp"

namespace kiwi::lua {
namespace {

struct Field {
  char letter = 0;
  std::size_t bytes = 0;    // 0 for 's' and "c0": the value decides
  std::size_t padding = 0;  // before it
  bool big_endian = false;
};

/// Reads the first argument.
class Format {
 public:
  explicit Format(lua_State* state) : state_(state), rest_(text_argument(state, 1)) {
    charge(rest_.size());
    rest_ = c_string(rest_);
  }

  /// The field that follows so many bytes of data. Nothing at the end.
  std::optional<Field> next(std::size_t offset) {
    while (!rest_.empty()) {
      const char letter = rest_.front();
      rest_.remove_prefix(1);
      if (take_setting(letter))
        continue;
      const auto bytes = size_of(letter);
      const auto unit = letter == 'c' || bytes == 0 ? 1 : std::min(bytes, alignment_);
      return Field{letter, bytes, (unit - (offset & (unit - 1))) & (unit - 1), big_endian_};
    }
    return std::nullopt;
  }

 private:
  bool take_setting(char letter) {
    if (letter == '<' || letter == '>')
      big_endian_ = letter == '>';
    if (letter == '!' && !std::has_single_bit(alignment_ = take_number(8)))
      raise(state_, "alignment " + std::to_string(alignment_) + " is not a power of 2");
    return letter == '<' || letter == '>' || letter == '!' || letter == ' ';
  }

  std::size_t size_of(char letter) {
    constexpr std::string_view kFixed = "sxbBhHflLTd";
    constexpr std::size_t kFixedBytes[] = {0, 1, 1, 1, 2, 2, 4, 8, 8, 8, 8};
    constexpr std::size_t kMostIntegerBytes = 32;
    if (const auto found = kFixed.find(letter); found != std::string_view::npos)
      return kFixedBytes[found];
    if (letter == 'c')
      return take_number(1);
    if (letter != 'i' && letter != 'I')
      luaL_argerror(state_, 1, lua_pushfstring(state_, "invalid format option '%c'", letter));
    const auto bytes = take_number(4);
    if (bytes > kMostIntegerBytes)
      raise(state_, "integral size " + std::to_string(bytes) + " is larger than limit of 32");
    return bytes;
  }

  std::size_t take_number(std::size_t otherwise) {
    const auto digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    rest_.remove_prefix(digits.size());
    std::size_t number = 0;
    for (const char digit : digits) {
      number = 10 * number + static_cast<std::size_t>(digit - '0');
      if (number > std::numeric_limits<int>::max())
        raise(state_, "integral size overflow");
    }
    return digits.empty() ? otherwise : number;
  }

  lua_State* state_;
  std::string_view rest_;
  bool big_endian_ = false;
  std::size_t alignment_ = 1;
};

std::uint64_t bits_of(const Field& field, double number) {
  if (field.letter == 'f')
    return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (field.letter == 'd')
    return std::bit_cast<std::uint64_t>(number);
  if (number >= 0x1p63)
    return number < 0x1p64 ? static_cast<std::uint64_t>(number) : 0;
  return static_cast<std::uint64_t>(to_int64(number));
}

double number_of(const Field& field, std::uint64_t bits) {
  if (field.letter == 'f')
    return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (field.letter == 'd')
    return std::bit_cast<double>(bits);
  if (field.letter < 'a' || field.bytes == 0)  // upper case is unsigned
    return static_cast<double>(bits);
  const auto unused = 64 - 8 * std::min<std::size_t>(field.bytes, 8);
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int pack_fields(lua_State* state) {
  Format format(state);
  Output out;
  lua_pushnil(state);  // Redis names the first missing value "nil"
  int argument = 1;
  while (const auto field = format.next(out.view().size())) {
    out.add_integer(0, field->padding, false);
    if (field->letter == 'c' || field->letter == 's') {
      const auto text = text_argument(state, ++argument);
      luaL_argcheck(state, text.size() >= field->bytes, argument + 1, "string too short");
      out.add(field->bytes == 0 ? text : text.substr(0, field->bytes));
    } else if (field->letter != 'x') {
      out.add_integer(bits_of(*field, luaL_checknumber(state, ++argument)), field->bytes, field->big_endian);
    }
    if (field->letter == 's' || field->letter == 'x')
      out.add('\0');
  }
  push(state, out.view());
  return 1;
}

/// "c0" has the length that the value before it says, and takes the place of that value.
std::size_t pop_length(lua_State* state, int results) {
  if (results == 0 || lua_isnumber(state, -1) == 0)
    raise(state, "format 'c0' needs a previous size");
  const auto length = static_cast<std::size_t>(to_int64(lua_tonumber(state, -1)));
  lua_pop(state, 1);
  return length;
}

int unpack_fields(lua_State* state) {
  Format format(state);
  const auto data = text_argument(state, 2);
  auto offset = static_cast<std::size_t>(luaL_optinteger(state, 3, 1));
  luaL_argcheck(state, offset-- != 0, 3, "offset must be 1 or greater");
  const auto take = [&](std::size_t bytes) {
    luaL_argcheck(state, offset <= data.size() && bytes <= data.size() - offset, 2, "data string too short");
    offset += bytes;
    return data.substr(offset - bytes, bytes);
  };
  if (text_at(state, 1).find_first_of("<>! ") == 0)  // Redis checks the offset for a setting too
    take(0);
  const int arguments = lua_gettop(state);
  while (const auto field = format.next(offset)) {
    take(field->padding);
    const auto bytes = take(field->bytes);
    luaL_checkstack(state, 2, "too many results");
    if (field->letter == 's') {
      const auto end = data.find('\0', offset);
      charge((std::min(end, data.size()) - offset) / kBytesPerStep);
      if (end == std::string_view::npos)
        raise(state, "unfinished string in data");
      push(state, take(end - offset));
      take(1);
    } else if (field->letter == 'c') {
      push(state, bytes.empty() ? take(pop_length(state, lua_gettop(state) - arguments)) : bytes);
    } else if (field->letter != 'x') {
      lua_pushnumber(state, number_of(*field, read_integer(bytes, field->big_endian)));
    }
  }
  lua_pushinteger(state, static_cast<lua_Integer>(offset + 1));
  return lua_gettop(state) - arguments;
}

int size_of_fields(lua_State* state) {
  Format format(state);
  std::size_t size = 0;
  while (const auto field = format.next(size)) {
    luaL_argcheck(state, field->letter != 's', 1, "option 's' has no fixed size");
    luaL_argcheck(state, field->letter != 'c' || field->bytes != 0, 1, "option 'c0' has no fixed size");
    size += field->padding + field->bytes;
  }
  lua_pushinteger(state, static_cast<lua_Integer>(size));
  return 1;
}

}  // namespace

void open_struct(lua_State* state) {
  static constexpr luaL_Reg kFunctions[] = {
      {"pack", pack_fields}, {"unpack", unpack_fields}, {"size", size_of_fields}, {nullptr, nullptr}};
  luaL_register(state, "struct", kFunctions);
  lua_pop(state, 1);
}

}  // namespace kiwi::lua
