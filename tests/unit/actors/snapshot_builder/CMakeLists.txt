# The snapshot builder actor: nodes of nothing else, over simulated disks and a network made by the test; and once
# with the Redis machine on a real disk.
kiwi_test(snapshot_actor_test
  SOURCES
    ../actor_world.cpp
    snapshot_world.cpp
    coding_test.cpp
    sender_test.cpp
    incoming_test.cpp
    transfer_test.cpp
    builder_test.cpp
    redis_state_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/statemachine/machine_fixture.cpp
  LINK kiwi::actors kiwi::storage_testing
  PCH_OF actors_room_watch_test)
