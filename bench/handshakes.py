"""What do the commands cost that clients and monitors send besides their work? One node, after it was written to.

    handshakes.py [--seconds S] [--times N]

$KIWI_NODE chooses another program.
"""
import argparse
import os
import statistics
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path[:0] = [os.path.join(HERE, "grid"), os.path.join(ROOT, "tests", "integration")]
import measure  # noqa: E402
from cells import Cell  # noqa: E402
from servers import Kiwi  # noqa: E402

PROGRAM = os.path.join(ROOT, "build", "bench", "kiwi-load")
COMMANDS = ("PING", "HELLO 2", "CLUSTER SLOTS", "INFO raft", "INFO")


def milliseconds(connection, command):
    begin = time.perf_counter()
    connection.call(*command.split())
    return 1000 * (time.perf_counter() - begin)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=8, help="of SETs before, for each of two sizes (default: %(default)s)")
    parser.add_argument("--times", type=int, default=100, help="that each command is sent (default: %(default)s)")
    options = parser.parse_args()
    with Kiwi(1) as server:
        for size in (100, 1024):
            measure.load(PROGRAM, server, Cell("set", 50, 16, size), options.seconds, 1)
        measure.settle([server])
        node = server.cluster.nodes[0]
        print(f"| a node of {node.process.resident_bytes() / 1e6:.0f} MB | median, ms | longest, ms |\n|---|---|---|")
        with node.connect() as connection:
            for command in COMMANDS:
                times = [milliseconds(connection, command) for _ in range(options.times)]
                print(f"| {command} | {statistics.median(times):.2f} | {max(times):.2f} |")


if __name__ == "__main__":
    main()
