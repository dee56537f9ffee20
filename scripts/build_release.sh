#!/usr/bin/env bash
# Builds the kiwi-node of an earlier commit below build/releases/, once, and prints its path.
#
#   scripts/build_release.sh COMMIT
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

[ $# -eq 1 ] || fail "usage: scripts/build_release.sh COMMIT"
commit="$(git -C "$root" rev-parse --quiet --verify "$1^{commit}")" || fail "the git history has no commit '$1'"
tree="$build/releases/$commit"
if [ ! -x "$tree/build/node/kiwi-node" ]; then
  mkdir -p "$tree"
  git -C "$root" archive "$commit" | tar -x -C "$tree"
  KIWI_BUILD_DIR="$tree/build" KIWI_UNITY=ON KIWI_BUILD_TARGETS=kiwi-node "$tree/scripts/build.sh" >&2
fi
say "$tree/build/node/kiwi-node"
