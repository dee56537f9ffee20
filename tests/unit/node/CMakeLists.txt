kiwi_test(node_test SOURCES heap_gauge_test.cpp memory_limit_test.cpp trim_pace_test.cpp LINK kiwi::memory_limit)
