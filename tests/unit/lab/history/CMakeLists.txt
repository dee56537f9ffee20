kiwi_test(lab_history_test
  SOURCES
    check_command_test.cpp
    client_order_test.cpp
    definition_test.cpp
    json_lines_test.cpp
    large_history_test.cpp
    lists_and_messages_test.cpp
    reference_store.cpp
    samples_test.cpp
    simulated_clients.cpp
    verdict_test.cpp
  LINK kiwi::lab_history)
