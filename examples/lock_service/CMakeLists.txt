# Builds outside Kiwi's tree, with one of
#
#   cmake -S . -B build -D CMAKE_PREFIX_PATH=WHERE_KIWI_IS_INSTALLED
#   cmake -S . -B build -D KIWI_GIT_URL=URL [-D KIWI_GIT_TAG=COMMIT]
cmake_minimum_required(VERSION 3.20)
project(lock_service LANGUAGES CXX)

set(KIWI_GIT_URL "" CACHE STRING "Where to fetch Kiwi from; empty: find an installed one")
set(KIWI_GIT_TAG main CACHE STRING "The branch, tag or commit to fetch")
if(KIWI_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(kiwi GIT_REPOSITORY ${KIWI_GIT_URL} GIT_TAG ${KIWI_GIT_TAG})
  FetchContent_MakeAvailable(kiwi)
else()
  find_package(kiwi REQUIRED)
endif()

add_executable(lock_service main.cpp)
target_link_libraries(lock_service PRIVATE kiwi::kiwi)

# cmake --build build --target lock_table_test
find_package(GTest QUIET)
if(GTest_FOUND AND TARGET kiwi::simulator)
  add_executable(lock_table_test EXCLUDE_FROM_ALL lock_table_test.cpp)
  target_link_libraries(lock_table_test PRIVATE kiwi::kiwi kiwi::conformance kiwi::simulator GTest::gtest_main)
endif()
