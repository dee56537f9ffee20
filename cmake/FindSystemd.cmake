# Finds libsystemd, whose Debian package (libsystemd-dev) brings no CMake files of its own.
#
#   find_package(Systemd REQUIRED)
#   target_link_libraries(kiwi-node PRIVATE Systemd::systemd)

find_path(SYSTEMD_INCLUDE_DIR systemd/sd-daemon.h)
find_library(SYSTEMD_LIBRARY systemd)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(Systemd REQUIRED_VARS SYSTEMD_LIBRARY SYSTEMD_INCLUDE_DIR)
if(Systemd_FOUND AND NOT TARGET Systemd::systemd)
  add_library(Systemd::systemd UNKNOWN IMPORTED)
  set_target_properties(Systemd::systemd PROPERTIES IMPORTED_LOCATION "${SYSTEMD_LIBRARY}")
endif()
mark_as_advanced(SYSTEMD_INCLUDE_DIR SYSTEMD_LIBRARY)
