# Depends on lab/world's headers only: worlds know nothing of who observes them.
kiwi_library(lab_invariants
  SOURCES
    client_checks.cpp
    core_checks.cpp
    invariant.cpp
    invariants.cpp
    ledger.cpp
    log_checks.cpp
    progress_checks.cpp
    resource_checks.cpp
    state_checks.cpp
    texts.cpp
  LINK kiwi::statemachine kiwi::raft kiwi::messages tl::expected)
