# The peer network on real loopback sockets. Included by CMakeLists.txt of this folder.
kiwi_test(peer_test
  SOURCES
    peers/peer_test_kit.cpp
    peers/peer_connection_test.cpp
    peers/peer_network_test.cpp
    peers/peer_parts_test.cpp
    peers/peer_server_test.cpp
  LINK kiwi::actors
  PCH_OF actors_room_watch_test)
