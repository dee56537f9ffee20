#pragma once

// The patterns of Lua 5.1, with a price on every attempt and a limit on recursion.

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "statemachine/scripting/sandbox.hpp"

namespace kiwi::lua {

class Matcher {
 public:
  /// `pattern` has no anchor at its start and no zero byte. As in Lua, a fault in it is raised only when a
  /// match gets there.
  Matcher(lua_State* state, std::string_view subject, std::string_view pattern)
      : state_(state), subject_(subject), pattern_(pattern) {}
  ~Matcher();

  /// Whether a match begins at `begin`. The calls below are about the last one that did.
  bool matches_at(std::size_t begin);
  std::size_t end() const { return end_; }
  std::string_view whole() const { return subject_.substr(begin_, end_ - begin_); }
  bool has_captures() const { return capture_count_ != 0; }
  /// Without captures, the whole match counts as the first.
  void push_capture(std::size_t number) const;
  /// Gives their number.
  int push_captures() const;

 private:
  struct Capture {
    enum class Kind : std::uint8_t { open, closed, position };
    Kind kind;
    std::size_t begin;
    std::size_t end;
  };

  /// These take a place in the subject and one in the pattern, and say whether all the rest matches.
  bool match(std::size_t at, std::size_t item);
  bool match_items(std::size_t at, std::size_t item);
  bool open_capture(std::size_t at, std::size_t item);
  bool close_capture(std::size_t at, std::size_t item);
  bool repeat(std::size_t at, std::string_view set, char quantifier, std::size_t rest);

  /// For %b, %f and %1 to %9: moves both places past the item. False: it does not match.
  bool pass_special(std::size_t& at, std::size_t& item) const;
  std::optional<std::size_t> balanced_end(std::size_t at, char open, char close) const;
  /// The item that stands for one byte: "a", ".", "%d" or "[...]".
  std::string_view set_at(std::size_t item) const;
  bool has_byte_of(std::size_t at, std::string_view set) const;
  char pattern_at(std::size_t item) const { return item < pattern_.size() ? pattern_[item] : '\0'; }

  lua_State* state_;
  std::string_view subject_;
  std::string_view pattern_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  int depth_ = 0;
  std::size_t capture_count_ = 0;
  std::array<Capture, LUA_MAXCAPTURES> captures_{};
};

}  // namespace kiwi::lua
