"""add_subdirectory and FetchContent give kiwi::kiwi, would build nothing else, and leave the host project's
settings alone. Only configures; lock_service_from_git.py builds."""
import os
import re
import tempfile

from kiwi.check import expect, expect_equal, run
from kiwi.consumer import ROOT, configure, git_url_of_this_tree, output_of

LIBRARIES = {"messages", "raft", "storage", "statemachine", "server", "actors", "http", "otlp_exporter",
             "embedding_base", "embedding"}
APPLICATION = """
cmake_minimum_required(VERSION 3.20)
project(application LANGUAGES CXX)
if(KIWI_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(kiwi GIT_REPOSITORY ${KIWI_GIT_URL} GIT_TAG main)
  FetchContent_MakeAvailable(kiwi)
else()
  add_subdirectory(${KIWI_TREE} kiwi)
endif()
file(WRITE ${PROJECT_BINARY_DIR}/main.cpp "int main() {}")
add_executable(application ${PROJECT_BINARY_DIR}/main.cpp)
target_link_libraries(application PRIVATE kiwi::kiwi)
"""


def check_plan(project, option):
    os.mkdir(project)
    with open(os.path.join(project, "CMakeLists.txt"), "w", encoding="utf-8") as file:
        file.write(APPLICATION)
    build = configure(project, option)
    commands = output_of("ninja", "-C", build, "-t", "commands", "all")
    expect_equal(set(re.findall(r"\bar qc \S*libkiwi_(\w+)\.a", commands)), LIBRARIES, "the libraries")
    compiled = set(re.findall(r" -o \S*CMakeFiles/(\w[\w-]*?)(?:_objects)?\.dir/", commands))
    expect_equal(compiled, {"application"} | {"kiwi_" + name for name in LIBRARIES}, "the targets that are compiled")
    for unwanted in ("-Werror", "ccache", " -O", "NDEBUG", "KIWI_FAULT_BUILD"):
        expect(unwanted not in commands, f"{unwanted} is in a command")
    own = next(line for line in commands.splitlines() if " -c " in line and "application.dir" in line)
    flags = {word for word in own.split() if re.match(r"-[fWg]|-std", word)}
    expect_equal(flags, {"-std=gnu++20"}, "the application's flags")
    with open(os.path.join(build, "CMakeCache.txt"), encoding="utf-8") as file:
        expect("CMAKE_BUILD_TYPE:STRING=\n" in file.read(), "the build type is not set")
    expect(not os.path.exists(os.path.join(build, "compile_commands.json")), "no compile_commands.json")
    prefix = os.path.join(build, "prefix")
    output_of("cmake", "--install", build, "--prefix", prefix)
    expect(not os.path.exists(prefix), "the application installs nothing of Kiwi")


def main(_):
    for name in ("CXXFLAGS", "CMAKE_BUILD_TYPE", "CMAKE_CXX_COMPILER_LAUNCHER"):
        os.environ.pop(name, None)
    with tempfile.TemporaryDirectory(prefix="kiwi-test-") as folder:
        check_plan(os.path.join(folder, "nested"), "-DKIWI_TREE=" + ROOT)
        check_plan(os.path.join(folder, "fetched"), "-DKIWI_GIT_URL=" + git_url_of_this_tree(folder))


if __name__ == "__main__":
    run(main)
