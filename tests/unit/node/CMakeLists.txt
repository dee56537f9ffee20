kiwi_test(node_test SOURCES memory_limit_test.cpp trim_pace_test.cpp LINK kiwi::memory_limit)
