kiwi_test(embedding_test SOURCES embedding_test.cpp LINK kiwi::kiwi)
kiwi_test(own_machine_test SOURCES own_files_test.cpp simple_node_test.cpp LINK kiwi::kiwi)
