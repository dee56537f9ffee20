# kiwi-fault carries its stock campaign with it.
set(stock ${PROJECT_SOURCE_DIR}/tests/scenarios/campaign/stock.scenario)
file(READ ${stock} KIWI_STOCK_SCENARIO)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${stock})
configure_file(stock_scenario.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/include/lab/fault/stock_scenario.hpp @ONLY)

find_package(nlohmann_json 3.11 REQUIRED)
kiwi_program(kiwi-fault
  SOURCES
    campaign.cpp
    canary.cpp
    command_check.cpp
    command_explain.cpp
    command_fmt.cpp
    command_fuzz.cpp
    command_help.cpp
    command_list.cpp
    command_mutants.cpp
    command_replay.cpp
    command_report.cpp
    command_run.cpp
    command_shrink.cpp
    command_tally.cpp
    files.cpp
    folder.cpp
    jobs.cpp
    main.cpp
    mutant.cpp
    process_runs.cpp
    progress_watch.cpp
    report_folder.cpp
    scratch.cpp
    shrink_runs.cpp
    sim_backend.cpp
    stop_signals.cpp
    summary.cpp
    tally.cpp
  LINK kiwi::lab_process kiwi::lab_mutants kiwi::lab_report kiwi::lab_shrink kiwi::lab_run kiwi::lab_world kiwi::lab_invariants CLI11::CLI11 nlohmann_json::nlohmann_json)
target_include_directories(kiwi-fault PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/include)
set_source_files_properties(report_folder.cpp PROPERTIES COMPILE_DEFINITIONS "KIWI_VERSION=\"${PROJECT_VERSION}\"")
