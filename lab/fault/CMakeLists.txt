# kiwi-fault carries its stock campaign with it.
set(stock ${PROJECT_SOURCE_DIR}/tests/scenarios/campaign/stock.scenario)
file(READ ${stock} KIWI_STOCK_SCENARIO)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${stock})
configure_file(stock_scenario.hpp.in ${CMAKE_CURRENT_BINARY_DIR}/include/lab/fault/stock_scenario.hpp @ONLY)

kiwi_library(lab_sim_backend
  SOURCES progress_watch.cpp sim_backend.cpp
  LINK kiwi::lab_run kiwi::lab_world kiwi::lab_invariants)
target_include_directories(kiwi_lab_sim_backend PUBLIC ${CMAKE_CURRENT_BINARY_DIR}/include)
if(NOT KIWI_BUILD_PROGRAMS)
  return()
endif()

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
    report_folder.cpp
    scratch.cpp
    shrink_runs.cpp
    stop_signals.cpp
    summary.cpp
    tally.cpp
  LINK kiwi::lab_process kiwi::lab_mutants kiwi::lab_report kiwi::lab_shrink kiwi::lab_sim_backend CLI11::CLI11 nlohmann_json::nlohmann_json)
set_source_files_properties(report_folder.cpp PROPERTIES COMPILE_DEFINITIONS "KIWI_VERSION=\"${PROJECT_VERSION}\"")
