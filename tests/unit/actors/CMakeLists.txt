include(actor_tests.cmake)
include(peer_tests.cmake)
add_subdirectory(snapshot_builder)
# Opening needs no actor, and its crash points are marks: the fault variants of what it stands on.
kiwi_test(actors_replica_storage_test
  SOURCES
    lifecycle/replica_storage_test.cpp
    ${PROJECT_SOURCE_DIR}/actors/lifecycle/replica_storage.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/statemachine/machine_fixture.cpp
  LINK kiwi::statemachine_fault kiwi::fault_points kiwi::storage_testing)
