"""What --background-nice gives and what it costs: fresh clusters of three with 0 and with 10, in turns.

    background.py [--rounds N] [--seconds S] [--only open-loop|full-load|busy-machine] [--dir DIR]

    open-loop      SETs at 60 % of the peak, with so short a log that some node writes back or merges most of the time
    full-load      pipelines of SETs of 1 KiB on a million keys: the nodes wait for their write-backs and merges if those are slow
    busy-machine   the same beside as many processes that only count as there are cores
"""
import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile

import steady
from kiwi.bulk import set_many
from kiwi.cluster import Cluster

NICE = ("0", "10")
MUCH_DATA = ("--pipeline", "16", "--value-bytes", "1024", "--keys", "1000000")


def open_loop(options, flags):
    with Cluster(3, extra=(*flags, "--log-keep", "2MiB")) as cluster:
        port = cluster.wait_leader().redis_port
        set_many(port, (f"old:{number}" for number in range(500_000)))
        options.rate = options.rate or 0.6 * steady.peak(port, options)  # one for all runs
        return measured(cluster, options, "--rate", str(options.rate), "--pipeline", "1000")


def full_load(options, flags):
    with Cluster(3, extra=flags) as cluster:
        return measured(cluster, options, *MUCH_DATA)


def busy_machine(options, flags):
    count = f"import time\nend = time.monotonic() + {options.seconds + 60}\nwhile time.monotonic() < end: pass"
    with contextlib.ExitStack() as others:
        for _ in range(os.cpu_count()):
            others.callback(others.enter_context(subprocess.Popen([sys.executable, "-c", count])).kill)
        return full_load(options, flags)


def measured(cluster, options, *load_flags):
    port = cluster.wait_leader().redis_port
    term = steady.elections(cluster)
    seen = steady.result(steady.load(port, options, options.seconds, *load_flags))
    return {"SET/s": seen["rate"], "P99 ms": seen["latency_us"]["p99"] / 1000, "P99.9 ms": seen["latency_us"]["p999"] / 1000,
            "later than 20 ms": sum(seen["late_by_second"]), "errors": sum(seen["errors"].values()),
            "elections": steady.elections(cluster) - term}


PARTS = {"open-loop": open_loop, "full-load": full_load, "busy-machine": busy_machine}


def summary(runs):
    return "; ".join(f"{name} {statistics.median(values):,.0f} ({min(values):,.0f} to {max(values):,.0f})"
                     for name in runs[0] for values in [[run[name] for run in runs]])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=30.0, help="of each run (default: %(default)s)")
    parser.add_argument("--only", choices=sorted(PARTS), action="append")
    parser.add_argument("--dir", help="where the data lies while measuring (default: the temporary folder)")
    parser.set_defaults(clients=50, rate=None)
    options = parser.parse_args()
    print("| | nice | median (least to most) |\n|---|---|---|")
    with tempfile.TemporaryDirectory(prefix="kiwi-bench-", dir=options.dir) as os.environ["KIWI_TEST_DIR"]:
        for name in options.only or PARTS:
            runs = {nice: [] for nice in NICE}
            for number in range(options.rounds):
                print(f"{name}: round {number + 1} of {options.rounds}", file=sys.stderr, flush=True)
                for nice in reversed(NICE) if number % 2 else NICE:
                    runs[nice].append(PARTS[name](options, ("--background-nice", nice)))
            for nice in NICE:
                print(f"| {name} | {nice} | {summary(runs[nice])} |", flush=True)


if __name__ == "__main__":
    main()
