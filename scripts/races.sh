#!/usr/bin/env bash
# Looks for data races: builds kiwi-node with ThreadSanitizer into build-races/, and runs a cluster in which all
# threads have work (tests/integration/all_threads_at_work.py), and the tests of IO threads and readers. Exit code 0:
# they passed, and nothing was reported.
#
#   scripts/races.sh [ROUNDS]     default 3
#
# CAF is compiled, too, from Debian's source: in the packaged library the sanitizer would not see that a mailbox
# orders two threads, and would take every message for a race. RocksDB is the packaged one (tests/races.supp).
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

rounds="${1:-3}"
[[ "$rounds" =~ ^[1-9][0-9]*$ ]] || fail "'$rounds' is no number of rounds"
folder="$root/build-races"
caf="$folder/actor-framework-0.17.6"
archive=actor-framework_0.17.6.orig.tar.gz
sha256=e2bf5bd243f08bb7d8adde197cfe3e6d71314ed3378fe0692f8932f4c3b3928c

"$root/scripts/deps.sh"
mkdir -p "$folder"
if [ ! -e "$caf/unpacked" ]; then
  step "fetch CAF's source"
  /usr/lib/apt/apt-helper download-file "http://deb.debian.org/debian/pool/main/a/actor-framework/$archive" \
    "$folder/$archive" "SHA256:$sha256"
  tar -C "$folder" -xzf "$folder/$archive"
  touch "$caf/unpacked"
fi

step "build CAF with ThreadSanitizer"
# One of its headers lacks <limits>; Debian's package adds that, too.
cmake -S "$caf" -B "$folder/caf" -G Ninja -Wno-dev -DCMAKE_BUILD_TYPE=None \
  -DCMAKE_CXX_FLAGS="-std=c++14 -O1 -g1 -w -fsanitize=thread -include limits" \
  -DCAF_NO_{EXAMPLES,TOOLS,UNIT_TESTS,OPENCL,OPENSSL,PYTHON,SUMMARY,COMPILER_CHECK}=ON >/dev/null
ninja -C "$folder/caf" -j "$(compile_jobs)"

step "build kiwi-node with ThreadSanitizer"
cmake -S "$root" -B "$folder/kiwi" -G Ninja -DCMAKE_BUILD_TYPE=None -DCMAKE_UNITY_BUILD=ON -DKIWI_SANITIZE=thread \
  -DCMAKE_CXX_FLAGS="-O1 -g1 -DNDEBUG -Wno-maybe-uninitialized" -DKIWI_BUILD_{TESTS,BENCH,EXAMPLES}=OFF \
  -DCAF_core_LIBRARY="$folder/caf/lib/libcaf_core.so" -DCAF_io_LIBRARY="$folder/caf/lib/libcaf_io.so" >/dev/null
ninja -C "$folder/kiwi" -j "$(compile_jobs)" kiwi-node

step "run"
reports="$folder/reports"
rm -rf "$reports" && mkdir "$reports"
passed=yes
export KIWI_NODE="$folder/kiwi/node/kiwi-node"
# The longest history: a suppression cannot match a stack that the sanitizer has forgotten.
export TSAN_OPTIONS="log_path=$reports/node suppressions=$root/tests/races.supp second_deadlock_stack=1 history_size=7"
# Without address randomization: GCC 12's sanitizer cannot start where a newer kernel uses more bits for it.
run_test() { setarch -R "$python" "$root/tests/integration/$1" "${@:2}" || passed=no; }
run_test all_threads_at_work.py --rounds "$rounds"
run_test io_threads.py
run_test long_reads.py
if [ -n "$(ls -A "$reports")" ]; then
  grep -h '^SUMMARY' "$reports"/* | sort | uniq -c | sort -rn || true
  fail "ThreadSanitizer has reports in $reports"
fi
[ "$passed" = yes ] || fail "the run failed"
say "no race reported"
