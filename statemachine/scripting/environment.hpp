#pragma once

// The stages of an interpreter's life, each inside a Sandbox: it is made, compiles one program, and runs it.

#include <string_view>

#include "statemachine/scripting/sandbox.hpp"

namespace kiwi::lua {

/// With all libraries. Seals the arena, which makes them and the global table read-only.
lua_State* make_interpreter();
/// Throws CommandError.
void load_program(lua_State* state, Program::Kind kind, std::string_view code);
/// Makes the sandbox's call.
Reply run_program(lua_State* state, Program::Kind kind, std::size_t function);

}  // namespace kiwi::lua
