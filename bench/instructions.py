"""How many instructions a command costs one node outside the kernel, by thread and by library. Counted, not timed: a busy machine does not matter.

    instructions.py [--node leader|follower] [--what set|get] [--clients N] [--pipeline N] [--value-bytes N]
                    [--seconds S] [--functions N] [KIWI_NODE]

Two of three nodes run, one of them under `valgrind --tool=callgrind` (Debian package valgrind), which makes it
many times slower: groups may be larger than without it. --functions also prints the N functions that cost most,
each with all that it calls.
"""
import argparse
import collections
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path.insert(0, os.path.join(ROOT, "tests", "integration"))
from kiwi.check import eventually  # noqa: E402
from kiwi.cluster import Cluster, kiwi_node  # noqa: E402

# A node restarts itself with these settings (node/os/heap.cpp), which would lose valgrind; nothing depends on them here.
HEAP = "glibc.malloc.top_pad=67108864"


def instrument(node, on):
    subprocess.run(["callgrind_control", "-i", "on" if on else "off", str(node.process.pid)], check=True, stdout=subprocess.DEVNULL,
                   stderr=subprocess.DEVNULL)


def load(port, options, seconds):
    """How many commands were answered."""
    command = [os.path.join(ROOT, "build", "bench", "kiwi-load"), "--port", str(port), "--what", options.what, "--clients", str(options.clients),
               "--pipeline", str(options.pipeline), "--value-bytes", str(options.value_bytes), "--seconds", str(seconds), "--warm-up", "0"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout)["latency_us"]["count"]


def count(options, folder):
    """Lets the counted node work; returns the commands that it saw."""
    os.environ["GLIBC_TUNABLES"] = HEAP
    with Cluster(3, start=False) as cluster:
        counted, other = cluster.nodes[:2]
        leader, follower = (counted, other) if options.node == "leader" else (other, counted)
        leader.extra += ["--election-timeout-ms", "1500", "--heartbeat-ms", "300"]
        follower.extra += ["--election-timeout-ms", "9000", "--heartbeat-ms", "300"]
        plain = counted.command
        counted.command = lambda: ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes",
                                   f"--callgrind-out-file={folder}/out"] + plain()
        for node in (counted, other):
            node.start()
        for node in (counted, other):
            node.wait_port(60.0)
        eventually(60.0, "the node that shall lead does", lambda: leader.info()["raft_role"] == "leader")
        load(leader.redis_port, options, 2.0)
        instrument(counted, True)
        commands = load(leader.redis_port, options, options.seconds)
        instrument(counted, False)
        counted.stop(60.0)
    return commands


def costs(path, *flags):
    """[(instructions, function, library)] of one thread."""
    text = subprocess.run(["callgrind_annotate", "--threshold=100", *flags, path], check=True, stdout=subprocess.PIPE, text=True).stdout
    rows = re.findall(r"^ *([\d,]+) \( *[\d.]+%\)  (.*?)(?: \[([^\[\]]*)\])?$", text, re.MULTILINE)
    return [(int(number.replace(",", "")), name.split(":", 1)[-1], os.path.basename(library) or "other") for number, name, library in rows
            if name != "PROGRAM TOTALS"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", choices=["leader", "follower"], default="leader")
    parser.add_argument("--what", choices=["set", "get"], default="set")
    for name, default in (("--clients", 1), ("--pipeline", 1), ("--value-bytes", 100), ("--functions", 0)):
        parser.add_argument(name, type=int, default=default)
    parser.add_argument("--seconds", type=float, default=4.0)
    parser.add_argument("program", nargs="?", metavar="KIWI_NODE")
    options = parser.parse_args()
    if shutil.which("callgrind_control") is None:
        raise SystemExit("instructions.py: valgrind is not installed (apt-get install valgrind)")
    os.environ["KIWI_NODE"] = options.program or kiwi_node()
    with tempfile.TemporaryDirectory(prefix="kiwi-instructions-") as folder:
        commands = count(options, folder)
        print(f"{options.what}, {options.clients} connections, pipelines of {options.pipeline}, {options.value_bytes} bytes: {commands} commands, "
              f"instructions of the {options.node} for each")
        for path in sorted(glob.glob(f"{folder}/out-*"), key=os.path.getsize, reverse=True):
            rows = costs(path)
            total = sum(row[0] for row in rows)
            if total < 100 * commands:  # a thread that has next to nothing to do with them
                continue
            by_library = collections.Counter()
            for number, _, library in rows:
                by_library[library] += number
            print(f"{total // commands:8,} thread {path.rsplit('-', 1)[1]}: " +
                  ", ".join(f"{library} {number // commands:,}" for library, number in by_library.most_common(6)))
            for number, name, _ in costs(path, "--inclusive=yes")[:options.functions]:
                print(f"    {number // commands:8,} {name[:140]}")


if __name__ == "__main__":
    main()
