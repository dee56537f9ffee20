# Finds liblzf. The CMake files of its Debian package (liblzf-dev) are Debian's own addition.
#
#   find_package(LZF REQUIRED)
#   target_link_libraries(statemachine PRIVATE LZF::lzf)

find_path(LZF_INCLUDE_DIR liblzf/lzf.h)
find_library(LZF_LIBRARY lzf)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(LZF REQUIRED_VARS LZF_LIBRARY LZF_INCLUDE_DIR)
if(LZF_FOUND AND NOT TARGET LZF::lzf)
  add_library(LZF::lzf UNKNOWN IMPORTED)
  set_target_properties(LZF::lzf PROPERTIES
    IMPORTED_LOCATION "${LZF_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${LZF_INCLUDE_DIR}")
endif()
mark_as_advanced(LZF_INCLUDE_DIR LZF_LIBRARY)
