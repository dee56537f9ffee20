# Owns the headers that the tests of actors share: who builds one of those builds this one first, so it is small.
kiwi_test(actors_room_watch_test
  SOURCES room_watch_test.cpp
  LINK kiwi::actors
  PCH <caf/all.hpp> <caf/io/all.hpp> <caf/scheduler/test_coordinator.hpp> <gmock/gmock.h>)

# The actors of a replica under a deterministic scheduler. Included by CMakeLists.txt of this folder.
kiwi_test(actor_test
  SOURCES
    actor_world.cpp
    raft_world.cpp
    adaptor_test.cpp
    adaptor_threads_test.cpp
    admission_test.cpp
    by_token_test.cpp
    byte_queue_test.cpp
    client_connection_test.cpp
    client_requests_test.cpp
    client_socket_test.cpp
    redis_server_test.cpp
    poll_set_test.cpp
    log_store_actor_test.cpp
    node_actor_test.cpp
    prompt_log_actor_test.cpp
    prompt_machine_actor_test.cpp
    state_machine_actor_test.cpp
    raft_answers_test.cpp
    raft_reads_test.cpp
    raft_leadership_test.cpp
    raft_lost_leader_test.cpp
    raft_ticks_test.cpp
    raft_admin_test.cpp
    raft_members_test.cpp
    raft_end_test.cpp
    raft_disk_wait_test.cpp
    raft_follow_up_test.cpp
    standby_actor_test.cpp
    replica_test.cpp
  LINK kiwi::actors kiwi::storage_testing
  PCH_OF actors_room_watch_test)

kiwi_test(actors_join_dialogue_test
  SOURCES join_dialogue_test.cpp
  LINK kiwi::actors
  PCH_OF actors_room_watch_test)
