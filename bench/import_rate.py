"""How fast `kiwi-node import --rdb` loads strings into a fresh cluster, and what the importer's process costs."""
import argparse
import contextlib
import io
import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "tests", "integration"))
from kiwi.cluster import Cluster  # type: ignore[import]  # noqa: E402
from kiwi.importer import Importer  # type: ignore[import]  # noqa: E402
from kiwi.rdb import lengths  # type: ignore[import]  # noqa: E402


def write_file(path: str, keys: int, value_bytes: int) -> None:
    """The values do not compress."""
    length = lengths(value_bytes)
    with open(path, "wb") as file:
        file.write(b"REDIS0010")
        for first in range(0, keys, 1000):
            values = io.BytesIO(os.urandom(1000 * value_bytes))
            file.write(b"".join(b"\x00\x10key:%012d%s%s" % (number, length, values.read(value_bytes))
                                for number in range(first, min(first + 1000, keys))))
        file.write(b"\xff" + bytes(8))


def measure(keys: int, cluster: Cluster, *flags: str) -> None:
    """Memory is sampled: a child's ru_maxrss begins at its parent's."""
    begin, cpu_before, peak = time.monotonic(), sum(os.times()[2:4]), 0
    importer = Importer(cluster, *flags)
    while importer.running():
        with contextlib.suppress(AssertionError):  # it has just ended
            peak = importer.peak_resident_bytes()
        time.sleep(0.02)
    seconds = time.monotonic() - begin
    if importer.wait() != 0:
        sys.exit(importer.output())
    nodes = sum(node.process.cpu_seconds() for node in cluster.nodes if node.running())
    print(f"{keys:,} keys in {seconds:.1f} s: {keys / seconds:,.0f} keys/s; the importer took {peak / 2**20:.0f} MiB "
          f"and {sum(os.times()[2:4]) - cpu_before:.1f} CPU seconds, the nodes {nodes:.1f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, nargs="+", default=[1_000_000, 10_000_000])
    parser.add_argument("--value-bytes", type=int, default=100)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--check", action="store_true", help="measure --check, which needs no cluster")
    options = parser.parse_args()
    for keys in options.keys:
        with Cluster(options.nodes, start=not options.check) as cluster:
            path = os.path.join(cluster.folder, "keys.rdb")
            write_file(path, keys, options.value_bytes)
            how = ["--check"] if options.check else ["--address", f"127.0.0.1:{cluster.wait_leader().redis_port}"]
            measure(keys, cluster, "--rdb", path, *how)


if __name__ == "__main__":
    main()
