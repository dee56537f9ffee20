# Writes the definition of source_commit() (node/version.hpp). Every build runs this; OUTPUT keeps its time unless
# the commit has changed.
#
#   cmake -D SOURCE=TREE -D OUTPUT=FILE -P write_commit.cmake
set(commit "")
# Without a .git of its own, git would answer for a repository that merely contains the tree.
if(EXISTS ${SOURCE}/.git)
  set(options WORKING_DIRECTORY ${SOURCE} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND git rev-parse --verify --short=12 HEAD OUTPUT_VARIABLE commit ${options})
  execute_process(COMMAND git --no-optional-locks status --porcelain --untracked-files=no
    OUTPUT_VARIABLE changes ${options})
endif()
if(commit STREQUAL "")
  set(commit unknown)
elseif(NOT changes STREQUAL "")
  string(APPEND commit -dirty)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "namespace kiwi {\nconst char* source_commit() { return \"${commit}\"; }\n}\n")
