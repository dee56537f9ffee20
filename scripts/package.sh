#!/usr/bin/env bash
# Builds Debian packages into build/packages/, in place of those that are there. Installs what that needs first.
#
#   scripts/package.sh [kiwi-server] [libkiwi-dev] [kiwi-lab]     default: all three
#
# They are packed from the Release build of scripts/build.sh; KIWI_BUILD_DIR chooses another folder.
# shellcheck source=scripts/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
umask 022

[ $# -gt 0 ] || set -- kiwi-server libkiwi-dev kiwi-lab
targets=()
for package in "$@"; do
  case "$package" in
    kiwi-server) targets+=(kiwi-node) ;;
    libkiwi-dev) targets+=(kiwi_embedding kiwi_conformance kiwi_simulator) ;;
    kiwi-lab) targets+=(kiwi-fault kiwi-node-fault) ;;
    --help) sed -n '2,6s/^# \{0,1\}//p' "$0" && exit 0 ;;
    *) fail "unknown argument '$package' (known: kiwi-server, libkiwi-dev, kiwi-lab, --help)" ;;
  esac
done

"$root/scripts/deps.sh" --package
KIWI_BUILD_TARGETS="${targets[*]}" "$root/scripts/build.sh" Release
build="$(realpath "$build")"

# The number of commits makes a later one sort higher. Only a whole history can be counted.
version="$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")"
seconds="${SOURCE_DATE_EPOCH:-}"
if [ -e "$root/.git" ] && [ "$(git -C "$root" rev-parse --is-shallow-repository)" = false ]; then
  version+="+git$(git -C "$root" rev-list --count HEAD).$(git -C "$root" rev-parse --short=12 HEAD)"
  seconds="${seconds:-$(git -C "$root" log -1 --format=%ct)}"
else
  say "no whole git history: the version is plain $version, which sorts below that of any checkout"
fi

step "pack $* $version"
work="$(mktemp -d "$build/packing.XXXXXX")"
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
cp -R "$root/packaging/debian" "$work/source/"
cat >"$work/source/debian/changelog" <<CHANGELOG
kiwi-server ($version) bookworm; urgency=medium

  * Built by scripts/package.sh. The git history lists the changes.

 -- $(sed -n 's/^Maintainer: //p' "$root/packaging/debian/control")  $(date -u -R -d "@${seconds:-$(date +%s)}")
CHANGELOG
(cd "$work/source" && KIWI_BUILD_DIR="$build" KIWI_PACKAGES="$*" DEB_RULES_REQUIRES_ROOT=no DH_QUIET=1 \
  debian/rules --silent binary)

rm -rf "$build/packages"
mkdir "$build/packages"
mv "$work"/*.deb "$build/packages/"
ls "$build"/packages/*.deb
