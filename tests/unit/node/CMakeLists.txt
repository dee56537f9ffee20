kiwi_test(node_test SOURCES os/heap_gauge_test.cpp os/memory_limit_test.cpp os/trim_pace_test.cpp LINK kiwi::memory_limit)
