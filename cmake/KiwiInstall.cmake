# cmake --install, in three components. scripts/package.sh makes a Debian package of each.
#
#   server   bin/kiwi-node with its unit, man page, completion, example config, alert rules and manual
#   dev      the libraries, and the package that find_package(kiwi) finds
#   lab      kiwi-fault and its scenarios; only with --component lab
#
#   include/kiwi/            the public face, #include <kiwi/...>
#   include/kiwi/internal/   the headers it stands on, by their paths in this tree; for kiwi::kiwi and the parts
#                            these are on the include path
#   lib/cmake/kiwi/          kiwiConfig.cmake, and how to find what has no CMake files of its own
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

if(KIWI_BUILD_PROGRAMS)
  # Debian's package "kiwi" is another program, so no folder in share/ has that name.
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME server)
  install(TARGETS kiwi-node)
  install(FILES packaging/kiwi.conf monitoring/alerts.yml monitoring/dashboard.json
    DESTINATION ${CMAKE_INSTALL_DATADIR}/kiwi-server)
  install(FILES packaging/completion.bash RENAME kiwi-node
    DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES README.md DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/kiwi-server)
  install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/kiwi-server)
  configure_file(${CMAKE_CURRENT_LIST_DIR}/install_generated.cmake.in install_generated.cmake @ONLY)
  install(CODE "set(kiwi_node \"$<TARGET_FILE:kiwi-node>\")")
  install(SCRIPT ${PROJECT_BINARY_DIR}/install_generated.cmake)

  # kiwi-fault looks for kiwi-node-fault beside itself, and that does not belong on anybody's PATH.
  set(lab COMPONENT lab EXCLUDE_FROM_ALL)
  install(TARGETS kiwi-fault kiwi-node-fault DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/kiwi-lab ${lab})
  install(DIRECTORY tests/scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/kiwi-lab ${lab})
  install(FILES packaging/kiwi-fault.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 ${lab})
endif()

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dev)

set(KIWI_PARTS messages raft storage statemachine server actors)
set(KIWI_PART_TARGETS ${KIWI_PARTS})
list(TRANSFORM KIWI_PART_TARGETS PREPEND kiwi_)
install(TARGETS kiwi kiwi_embedding kiwi_embedding_base kiwi_http kiwi_otlp_exporter ${KIWI_PART_TARGETS} EXPORT kiwiTargets)
if(KIWI_BUILD_PROGRAMS)
  install(TARGETS kiwi_conformance kiwi_simulator kiwi_storage_testing EXPORT kiwiTargets)
endif()

install(DIRECTORY include/kiwi DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} FILES_MATCHING PATTERN "*.hpp")
foreach(part IN LISTS KIWI_PARTS)
  install(DIRECTORY ${part} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/kiwi/internal
    FILES_MATCHING PATTERN "*.hpp" PATTERN "testing" EXCLUDE)
endforeach()

# A header that has moved since a release stays reachable under its old path.
set(moved_headers ${CMAKE_CURRENT_LIST_DIR}/moved_headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${moved_headers})
file(STRINGS ${moved_headers} moves REGEX "^[^#]")
foreach(move IN LISTS moves)
  separate_arguments(move)
  list(POP_FRONT move old new)
  set(forwarding ${PROJECT_BINARY_DIR}/package/forwarding/${old})
  file(CONFIGURE OUTPUT ${forwarding} CONTENT "#pragma once\n#include \"${new}\"\n")
  cmake_path(GET old PARENT_PATH folder)
  install(FILES ${forwarding} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/kiwi/internal/${folder})
endforeach()

set(KIWI_PACKAGE_DIR ${CMAKE_INSTALL_LIBDIR}/cmake/kiwi)
install(EXPORT kiwiTargets NAMESPACE kiwi:: DESTINATION ${KIWI_PACKAGE_DIR})
configure_package_config_file(${CMAKE_CURRENT_LIST_DIR}/kiwiConfig.cmake.in
  ${PROJECT_BINARY_DIR}/package/kiwiConfig.cmake INSTALL_DESTINATION ${KIWI_PACKAGE_DIR})
# Before 1.0 a minor version may change the interface.
write_basic_package_version_file(${PROJECT_BINARY_DIR}/package/kiwiConfigVersion.cmake
  COMPATIBILITY SameMinorVersion)
install(FILES
  ${PROJECT_BINARY_DIR}/package/kiwiConfig.cmake
  ${PROJECT_BINARY_DIR}/package/kiwiConfigVersion.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindCAF.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindxxHash.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindLZ4.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindLZF.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindISAL.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindSLEEF.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindHttplib.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindMicrohttpd.cmake
  ${CMAKE_CURRENT_LIST_DIR}/FindPrometheusCore.cmake
  DESTINATION ${KIWI_PACKAGE_DIR})
