kiwi_test(embedding_test SOURCES embedding_test.cpp LINK kiwi::kiwi)
kiwi_test(own_machine_test SOURCES own_files_test.cpp simple_node_test.cpp LINK kiwi::kiwi)
kiwi_test(node_api_test SOURCES event_queues_test.cpp node_api_test.cpp os/memory_limit_test.cpp LINK kiwi::kiwi)
