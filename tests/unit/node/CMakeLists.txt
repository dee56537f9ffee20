kiwi_test(node_test
  SOURCES
    config_file_test.cpp
    node_log_test.cpp
    options_test.cpp
    os/heap_gauge_test.cpp
    os/trim_pace_test.cpp
    repeat_limit_test.cpp
  LINK kiwi::node_log kiwi::node_options)
kiwi_test(import_test SOURCES import_test.cpp LINK kiwi::node_import)
kiwi_test(export_test SOURCES sync_reply_test.cpp LINK kiwi::node_commands)
