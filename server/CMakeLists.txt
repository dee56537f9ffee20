kiwi_library(server FAULT_VARIANT
  SOURCES
    client_registry.cpp
    cluster.cpp
    command_reply.cpp
    config_table.cpp
    config_value.cpp
    hello.cpp
    help.cpp
    info.cpp
    info_raft.cpp
    raft_commands.cpp
    refusal.cpp
    sentinel.cpp
    server_config.cpp
    session.cpp
    session_client.cpp
    topology.cpp
    words.cpp
  LINK kiwi::messages kiwi::raft kiwi::statemachine)
