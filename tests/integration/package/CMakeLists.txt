# A project outside Kiwi's tree that finds the installed package.
cmake_minimum_required(VERSION 3.20)
project(kiwi_package_test LANGUAGES CXX)
find_package(kiwi 0.1 REQUIRED)
add_executable(outside main.cpp)
target_link_libraries(outside PRIVATE kiwi::kiwi)
target_compile_options(outside PRIVATE -Wall -Wextra -Werror)

# Every header under the path that a release gave it.
file(STRINGS ${MOVED_HEADERS} old_paths REGEX "^[^#]")
list(TRANSFORM old_paths REPLACE "^([^ ]+) .*" "#include \"\\1\"\n")
file(WRITE ${PROJECT_BINARY_DIR}/old_paths.cpp "#include \"messages/content_hash.hpp\"\n" ${old_paths})
target_sources(outside PRIVATE ${PROJECT_BINARY_DIR}/old_paths.cpp)

# The examples of every release, unchanged.
enable_testing()
file(GLOB archives RELATIVE ${RELEASES} ${RELEASES}/*/examples.tar.gz)
foreach(archive IN LISTS archives)
  cmake_path(GET archive PARENT_PATH release)
  file(ARCHIVE_EXTRACT INPUT ${RELEASES}/${archive} DESTINATION ${PROJECT_BINARY_DIR}/${release})
  file(GLOB examples ${PROJECT_BINARY_DIR}/${release}/examples/*.cpp)
  foreach(example IN LISTS examples)
    cmake_path(GET example STEM name)
    add_executable(${name}_${release} ${example})
    target_link_libraries(${name}_${release} PRIVATE kiwi::kiwi)
    add_test(NAME ${name}_${release} COMMAND ${name}_${release} ${name}_${release}.data)
  endforeach()
endforeach()
