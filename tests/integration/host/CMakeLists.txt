# An application around a Node, with a Lua of its own, for mixed_cluster.py.
find_library(HOST_LUA_ARCHIVE liblua5.1.a REQUIRED)
mark_as_advanced(HOST_LUA_ARCHIVE)
kiwi_program(embedded_host SOURCES main.cpp LINK kiwi::kiwi ${HOST_LUA_ARCHIVE})
