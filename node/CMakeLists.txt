# The commit has a file of its own, so that a new one compiles nothing else.
set(commit ${CMAKE_CURRENT_BINARY_DIR}/source_commit.cpp)
add_custom_target(kiwi_write_commit BYPRODUCTS ${commit} VERBATIM COMMENT "Looking up the commit"
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${PROJECT_SOURCE_DIR} -D OUTPUT=${commit} -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake)
kiwi_library(node_version SOURCES version.cpp ${commit} LINK kiwi::messages)
add_dependencies(kiwi_node_version kiwi_write_commit)
set_target_properties(kiwi_node_version PROPERTIES UNITY_BUILD OFF)
target_compile_definitions(kiwi_node_version PRIVATE KIWI_VERSION="${PROJECT_VERSION}")

kiwi_library(node_options SOURCES config_file.cpp flag_values.cpp help_format.cpp options.cpp password_flags.cpp settings.cpp
  http_flags.cpp instrument_flags.cpp tls_flags.cpp
  LINK kiwi::embedding_base kiwi::node_version CLI11::CLI11)
kiwi_library(node_log SOURCES node_log.cpp os/log_output.cpp os/standard_streams.cpp repeat_limit.cpp
  LINK kiwi::messages spdlog::spdlog)
find_package(nlohmann_json 3.11 REQUIRED)
# The parts of `kiwi-node import` that do no IO.
kiwi_library(node_import
  SOURCES
    commands/import/position.cpp
    commands/import/rdb_file.cpp
    commands/import/replication_stream.cpp
    commands/import/rewrite.cpp
    commands/import/source_url.cpp
    commands/import/step.cpp
    commands/import/value_steps.cpp
  LINK kiwi::statemachine)
kiwi_library(node_commands
  SOURCES
    commands/as_owner.cpp
    commands/backup.cpp
    commands/commands.cpp
    commands/export/export.cpp
    commands/export/output_file.cpp
    commands/export/sync_reply.cpp
    commands/inspect.cpp
    commands/inspection.cpp
    commands/inspection_print.cpp
    commands/progress.cpp
    commands/recover.cpp
    commands/redis_call.cpp
    commands/restore.cpp
    commands/status/assessment.cpp
    commands/status/status.cpp
    commands/status/survey.cpp
    commands/stopped_directory.cpp
    commands/redis_connection.cpp
    commands/import/import.cpp
    commands/import/import_file.cpp
    commands/import/import_live.cpp
    commands/import/link.cpp
    commands/import/primary.cpp
    commands/import/target.cpp
  LINK kiwi::node_import kiwi::node_options kiwi::actors kiwi::statemachine nlohmann_json::nlohmann_json)
find_package(Systemd REQUIRED)
kiwi_program(kiwi-node
  SOURCES main.cpp os/background.cpp os/descriptors.cpp os/heap.cpp run_node.cpp
  LINK kiwi::node_commands kiwi::node_log kiwi::node_options kiwi::embedding Systemd::systemd)
add_subdirectory(fault)
