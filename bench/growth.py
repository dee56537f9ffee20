"""Throughput against the number of connections, and past the point where the machine is full: three nodes, one kiwi-load.

    growth.py [--rounds N] [--seconds S] [--warm-up S] [--clients LIST] [--what set|get] [--pipeline P] [--value-bytes N] [--bystanders]

The numbers of connections come in turns, up and down. Prints the medians of the rounds: rate, P50, P99, refusals, and the rate as
a share of the best one at fewer connections. Beyond the best rate, less than 0.9 of it is a fall. With --bystanders other
clients send 20 single commands a second meanwhile, and their latency is printed, too.
"""
import argparse
import json
import math
import os
import statistics
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path[:0] = [os.path.join(HERE, "grid"), os.path.join(ROOT, "tests", "integration")]
import measure  # noqa: E402
from kiwi.check import eventually  # noqa: E402
from servers import Kiwi  # noqa: E402


def start_load(port, options, seed, *flags):
    flags += ("--port", port, "--what", options.what, "--value-bytes", options.value_bytes, "--seconds", options.seconds,
              "--warm-up", options.warm_up, "--seed", seed)
    return subprocess.Popen([os.path.join(ROOT, "build", "bench", "kiwi-load"), *map(str, flags)],
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)


def result_of(load, options):
    try:
        out, _ = load.communicate(timeout=options.warm_up + options.seconds + 120)
    finally:
        load.kill()
    if load.returncode != 0:
        raise SystemExit(f"growth.py: exit code {load.returncode} of {' '.join(load.args)}")
    return json.loads(out)


def one_run(port, clients, options, seed):
    bystanders = start_load(port, options, seed, "--clients", 100, "--pipeline", 1, "--rate", 20) if options.bystanders else None
    run = result_of(start_load(port, options, seed, "--clients", clients, "--pipeline", options.pipeline), options)
    if bystanders:
        run["bystanders_us"] = result_of(bystanders, options)["latency_us"]
    return run


def percentiles(runs, of):
    """Two cells of the table. Who had no answer at all has waited without end."""
    return " | ".join(f"{statistics.median(run[of][name] if run[of] else math.inf for run in runs):,.0f}" for name in ("p50", "p99"))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3.0)
    parser.add_argument("--warm-up", type=float, default=1.0, help="seconds; two million commands take two to be sent")
    parser.add_argument("--clients", default="1,2,5,10,20,50,100,200,500,1000,2000")
    parser.add_argument("--what", default="set", choices=("set", "get"))
    parser.add_argument("--pipeline", type=int, default=1)
    parser.add_argument("--value-bytes", type=int, default=100)
    parser.add_argument("--bystanders", action="store_true")
    options = parser.parse_args()
    counts = [int(text) for text in options.clients.split(",")]
    seen = {count: [] for count in counts}
    with Kiwi(3) as server:
        port = server.port()
        measure.fill(server, options.value_bytes)
        for number in range(options.rounds):
            for count in counts if number % 2 == 0 else reversed(counts):
                seen[count].append(one_run(port, count, options, number + 1))
                # What clients sent before they closed is still done: that must not fall into the next run.
                eventually(60.0, "the clients are gone",
                           lambda: server.cluster.node_at(port).info("clients")["connected_clients"] == "1")
            print(f"round {number + 1} of {options.rounds}", file=sys.stderr, flush=True)
    titles = ["connections", "operations/s", "P50 us", "P99 us", "refused", "share of the best before"]
    titles += ["bystanders' P50 us", "P99 us"] if options.bystanders else []
    print(f"| {' | '.join(titles)} |\n{'|---' * len(titles)}|")
    best = 0.0
    for count, runs in seen.items():
        rate = statistics.median(run["rate"] for run in runs)
        refused = sum(sum(run["errors"].values()) for run in runs)
        print(f"| {count} | {rate:,.0f} | {percentiles(runs, 'latency_us')} | {refused} | {rate / best if best else 1:.2f} |"
              + (f" {percentiles(runs, 'bystanders_us')} |" if options.bystanders else ""))
        best = max(best, rate)


if __name__ == "__main__":
    main()
