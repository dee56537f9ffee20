"""The rate with values of 1 KiB as a share of that with 100 bytes, without pipelines:

    value_size.py [--rounds N] [--seconds S] [--only TEXT]

Two clusters of three nodes are up, one for each size, and take turns, so that both runs of a pair meet the machine at the same speed.
(In the grid they are minutes apart.) Before, each is written to until its log has been purged, as that of a node that has been at work.
A run begins when both are idle, so a short one leaves some of its write-backs and merges for afterwards: --seconds 20 counts them.
"""
import argparse
import os
import statistics
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path[:0] = [os.path.join(HERE, "grid"), os.path.join(ROOT, "tests", "integration")]
import measure  # noqa: E402
from cells import FLOOR_LARGE_VALUES, Cell  # noqa: E402
from kiwi.check import eventually  # noqa: E402
from servers import Kiwi  # noqa: E402

PROGRAM = os.path.join(ROOT, "build", "bench", "kiwi-load")
SMALL, LARGE = 100, 1024
PURGED_VALUE_BYTES = 160 << 20


def warm_up(server, size):
    measure.fill(server, size)

    def purged_much():
        measure.load(PROGRAM, server, Cell("set", 50, 16, size), 2, 1)
        return all(int(node.info()["raft_log_purged_index"]) * size > PURGED_VALUE_BYTES for node in server.cluster.nodes)
    eventually(600, "every node has purged its log", purged_much)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=9, help="pairs of runs for each cell (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=1.5, help="of each run (default: %(default)s)")
    parser.add_argument("--only", default="", metavar="TEXT", help="cells whose title holds this")
    options = parser.parse_args()
    cells = [(what, clients) for what in ("set", "get", "mix") for clients in (1, 50, 200)
             if options.only in Cell(what, clients, 1, LARGE).title]
    if not cells or options.rounds < 1:
        parser.error("nothing to measure")
    with Kiwi(3) as small, Kiwi(3) as large:
        servers = {SMALL: small, LARGE: large}
        for size, server in servers.items():
            print(f"warming up with {size} B", file=sys.stderr, flush=True)
            warm_up(server, size)
        print(f"| | {SMALL} B, 1/s | {LARGE} B, 1/s | share | of the rounds | floor {FLOOR_LARGE_VALUES} |\n" + "|---" * 6 + "|")
        for what, clients in cells:
            rates = {SMALL: [], LARGE: []}
            for number in range(options.rounds):
                for size in sorted(rates, reverse=number % 2 == 1):
                    measure.settle(servers.values())
                    seen = measure.load(PROGRAM, servers[size], Cell(what, clients, 1, size), options.seconds, 2 + number)
                    rates[size].append(seen["rate"])
            shares = [b / a for a, b in zip(rates[SMALL], rates[LARGE])]
            share = statistics.median(shares)
            print(f"| {Cell(what, clients, 1, LARGE).title} | {statistics.median(rates[SMALL]):,.0f} | "
                  f"{statistics.median(rates[LARGE]):,.0f} | {share:.2f} | {min(shares):.2f} to {max(shares):.2f} | "
                  f"{'reached' if share >= FLOOR_LARGE_VALUES else '**missed**'} |", flush=True)


if __name__ == "__main__":
    main()
