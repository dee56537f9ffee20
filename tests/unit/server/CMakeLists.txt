kiwi_test(server_test
  SOURCES
    acl_test.cpp
    client_registry_test.cpp
    cluster_test.cpp
    command_docs_test.cpp
    command_reply_test.cpp
    command_table_test.cpp
    config_test.cpp
    info_test.cpp
    instruments_test.cpp
    raft_commands_test.cpp
    refusal_test.cpp
    session_test.cpp
    waiters_test.cpp
    words_test.cpp
  LINK kiwi::server)
