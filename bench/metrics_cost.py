"""What metrics cost: the throughput of three nodes that are all scraped every second, as a share of the throughput of
three nodes without an HTTP port. The two clusters take turns, and each round gives one ratio for SET and one for GET.
"""
import argparse
import os
import statistics
import sys
import time
from concurrent import futures

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path[:0] = [os.path.join(HERE, "grid"), os.path.join(ROOT, "tests", "integration")]
import measure  # type: ignore[import]  # noqa: E402
from cells import Cell  # type: ignore[import]  # noqa: E402
from kiwi import web  # type: ignore[import]  # noqa: E402
from kiwi.cluster import Cluster  # type: ignore[import]  # noqa: E402
from servers import Kiwi  # type: ignore[import]  # noqa: E402


def rate_of(server: Kiwi, cell: Cell, seconds: float, seed: int, scraped: bool) -> float:
    with futures.ThreadPoolExecutor() as pool:
        load = pool.submit(measure.load, os.path.join(ROOT, "build", "bench", "kiwi-load"), server, cell, seconds, seed)
        due = time.monotonic() + 0.75
        while scraped and not futures.wait([load], due - time.monotonic()).done:
            due += 1.0
            for node in server.cluster.nodes:
                web.text(node, "/metrics")
        return float(load.result()["rate"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2.0, help="of each run (default: %(default)s)")
    parser.add_argument("--keys", type=int, default=measure.KEYS)
    options = parser.parse_args()
    measure.KEYS = options.keys
    plain, scraped = Kiwi(3), Kiwi(3)
    ratios: dict[Cell, list[float]] = {Cell("set", 50, 1, 100): [], Cell("get", 50, 1, 100): []}
    with Cluster(3, web.PATIENT) as plain.cluster, web.cluster_with_http(3) as scraped.cluster:
        for server in (plain, scraped):
            measure.fill(server, 100)
        for number in range(options.rounds):
            for cell, seen in ratios.items():
                rates = {server: rate_of(server, cell, options.seconds, number + 1, server is scraped)
                         for server in ((plain, scraped) if number % 2 == 0 else (scraped, plain))}
                seen.append(rates[scraped] / rates[plain])
                print(f"round {number + 1}, {cell.title}: {rates[scraped]:,.0f}/s scraped, "
                      f"{rates[plain]:,.0f}/s without a port: {seen[-1]:.3f}", flush=True)
    for cell, seen in ratios.items():
        print(f"{cell.title}: median {statistics.median(seen):.3f}, from {min(seen):.3f} to {max(seen):.3f}")


if __name__ == "__main__":
    main()
