# The peer network: frames over two lanes of TCP to every other node.
set(KIWI_PEER_SOURCES
  peers/peer_connection.cpp
  net/peer_dialer.cpp
  peers/peer_hello.cpp
  peers/peer_out_queue.cpp
  net/peer_socket.cpp
  net/node_tls.cpp
  net/stream.cpp
  net/tls_acceptor.cpp
  net/tls_context.cpp)
