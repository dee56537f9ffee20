#pragma once

// Between replies and Lua's values, in the protocol version that the script has chosen.

#include <string>
#include <string_view>

#include "statemachine/scripting/sandbox.hpp"

namespace kiwi::lua {

void push_reply(lua_State* state, const Reply& reply);
/// Pops the value. Runs no metamethod.
Reply pop_reply(lua_State* state);

/// {err = text}, with "ERR " before a text of one word.
void push_error(lua_State* state, std::string_view text);
/// What an error or a status can carry of `text`.
std::string one_line(std::string_view text);
/// With 17 digits, so that it is read back the same.
std::string exact_text(double number);

}  // namespace kiwi::lua
