kiwi_test(lab_invariants_test
  SOURCES
    client_checks_test.cpp
    core_checks_test.cpp
    log_checks_test.cpp
    progress_checks_test.cpp
    resource_checks_test.cpp
    scene.cpp
    state_checks_test.cpp
    table_test.cpp
  LINK kiwi::lab_invariants)
