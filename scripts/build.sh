#!/usr/bin/env bash
# Builds everything into build/ with Ninja.
#
#   scripts/build.sh [Release|RelWithDebInfo|Debug]     default Release
#
# KIWI_BUILD_DIR chooses another folder, KIWI_BUILD_TARGETS a part of the targets.
# A new folder compiles several files at once: a whole build takes half the time, one after an edit more
# (cmake/KiwiUnity.cmake). KIWI_UNITY=OFF or ON changes that, and the folder remembers it.
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

type="${1:-Release}"
case "$type" in
  Release | RelWithDebInfo | Debug) ;;
  *) fail "unknown build type '$type' (known: Release, RelWithDebInfo, Debug)" ;;
esac

[ -e "$build/CMakeCache.txt" ] || KIWI_UNITY="${KIWI_UNITY:-ON}"
step "build ($type) in $build"
cmake -S "$root" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE="$type" ${KIWI_UNITY:+-DCMAKE_UNITY_BUILD="$KIWI_UNITY"} \
  >"$build.configure.log" 2>&1 || {
  cat "$build.configure.log" >&2
  fail "cmake failed"
}
mkdir -p "$build" && mv "$build.configure.log" "$build/configure.log"
# shellcheck disable=SC2086
ninja -C "$build" -j "$(compile_jobs)" ${KIWI_BUILD_TARGETS:-all}
