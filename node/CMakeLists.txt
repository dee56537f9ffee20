kiwi_library(node_options SOURCES config_file.cpp flag_values.cpp help_format.cpp options.cpp password_flags.cpp settings.cpp
  http_flags.cpp instrument_flags.cpp tls_flags.cpp
  LINK kiwi::embedding_base CLI11::CLI11)
kiwi_library(node_log SOURCES node_log.cpp os/log_output.cpp os/standard_streams.cpp repeat_limit.cpp
  LINK kiwi::messages spdlog::spdlog)
find_package(nlohmann_json 3.11 REQUIRED)
kiwi_library(node_commands
  SOURCES
    commands/as_owner.cpp
    commands/backup.cpp
    commands/commands.cpp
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
  LINK kiwi::node_options kiwi::actors kiwi::statemachine nlohmann_json::nlohmann_json)
kiwi_program(kiwi-node
  SOURCES main.cpp os/background.cpp os/descriptors.cpp os/heap.cpp run_node.cpp version.cpp
  LINK kiwi::node_commands kiwi::node_log kiwi::node_options kiwi::embedding)
target_compile_definitions(kiwi-node PRIVATE KIWI_VERSION="${PROJECT_VERSION}")
add_subdirectory(fault)
