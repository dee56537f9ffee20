"""Does a follower that was away catch up while the leader is saturated? Three nodes, SETs in a closed loop.

    lagging.py [--cells CLIENTS:PIPELINE:VALUE_BYTES,...] [--away S] [--seconds S] [-- FLAGS OF THE NODES]

A follower is killed under load and started again. It is level once its log has what the leader's had a second before.
$KIWI_NODE chooses another program.
"""
import argparse
import os
import subprocess
import sys
import time

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, os.path.join(ROOT, "tests", "integration"))
from kiwi.cluster import Cluster  # noqa: E402

BEFORE_S = 2


def last_index(node):
    return int(node.info()["raft_last_log_index"])


def follow(leader, follower, seconds):
    """Until it is level, or for so long. Gives the cells of a row."""
    begin, first = time.monotonic(), last_index(leader)
    while True:
        goal = last_index(leader)
        time.sleep(1)
        behind, passed = goal - last_index(follower), time.monotonic() - begin
        if behind <= 0 or passed > seconds:
            level = f"{passed:.0f} s" if behind <= 0 else f"not in {seconds:g} s: {behind:,} entries behind"
            return f"{(last_index(leader) - first) / passed:,.0f} | {follower.info()['raft_snapshots_installed']} | {level}"


def one_run(cell, options):
    clients, pipeline, value_bytes = cell.split(":")
    with Cluster(3, options.flags) as cluster:
        leader = cluster.wait_leader()
        follower = cluster.followers(leader)[0]
        command = [os.path.join(ROOT, "build", "bench", "kiwi-load"), "--port", str(leader.redis_port), "--clients", clients,
                   "--pipeline", pipeline, "--value-bytes", value_bytes, "--seconds", str(options.away + options.seconds + 60)]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as load:
            try:
                time.sleep(BEFORE_S)
                follower.kill9()
                time.sleep(options.away)
                follower.start().wait_port()
                row = follow(leader, follower, options.seconds)
                if load.poll() is not None:
                    raise SystemExit(f"lagging.py: kiwi-load ended early, with {load.returncode}")
            finally:
                load.kill()
    return f"| {clients} | {pipeline} | {value_bytes} | {row} |"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cells", default="200:16:100,50:1000:100,50:16:1024,50:100:1024", help="default: %(default)s")
    parser.add_argument("--away", type=float, default=3.0, help="seconds (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=45.0, help="that it has to catch up (default: %(default)s)")
    parser.add_argument("flags", nargs="*", help=argparse.SUPPRESS)
    options = parser.parse_args()
    print("| connections | pipeline | bytes | SET/s meanwhile | snapshots | level after |\n|---|---|---|---|---|---|")
    for cell in options.cells.split(","):
        print(one_run(cell, options), flush=True)


if __name__ == "__main__":
    main()
