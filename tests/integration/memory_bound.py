"""With --memory, a node under full load with ten times that much random data stays within it, give or take a fifth.

    --mebibytes N   the bound
    --value N       bytes of a value
    --nodes N       size of the cluster; each node is measured
"""
import concurrent.futures
import random

from kiwi import resp
from kiwi.check import expect, expect_equal, run
from kiwi.cluster import Cluster

MIB = 1 << 20
CONNECTIONS = 32
PIPELINE_BYTES = 256 << 10


class Load:
    """Each connection has keys of its own, and checks what it reads."""

    def __init__(self, node, options):
        self.node = node
        self.size = options.value
        self.keys = 10 * options.mebibytes * MIB // options.value // CONNECTIONS + 1  # of one connection
        self.depth = max(1, PIPELINE_BYTES // options.value)
        # Values are windows of this. Neighbours on the disk hardly ever overlap, so they do not compress.
        self.noise = random.Random(options.seed).randbytes(64 * MIB + options.value)

    def value(self, client, key):
        start = (client * self.keys + key) * 2_654_435_761 % (64 * MIB)
        return self.noise[start:start + self.size]

    def exchange(self, connection, client, writes, reads):
        sets = [resp.encode("SET", f"{client}:{key}", self.value(client, key)) for key in writes]
        gets = [resp.encode("GET", f"{client}:{key}") for key in reads]
        connection.send_raw(b"".join(sets + gets))
        for _ in writes:
            expect_equal(connection.read_reply(), "OK", "SET")
        for key in reads:
            expect(connection.read_reply() == self.value(client, key), f"GET {client}:{key} gave another value")

    def fill(self, client):
        with self.node.connect(600.0) as connection:
            for first in range(0, self.keys, self.depth):
                self.exchange(connection, client, range(first, min(first + self.depth, self.keys)), [])

    def read_and_write(self, client):
        rng = random.Random(client)
        with self.node.connect(600.0) as connection:
            for _ in range(self.keys // self.depth // 8 + 1):
                keys = rng.choices(range(self.keys), k=2 * self.depth)
                self.exchange(connection, client, keys[:self.depth], keys[self.depth:])


def main(options):
    bound = options.mebibytes * MIB
    flags = ["--memory", f"{options.mebibytes}MiB", "--request-timeout-ms", "300000", "--election-timeout-ms", "5000"]
    with Cluster(options.nodes, extra=flags) as cluster:
        leader = cluster.wait_leader()
        expect_equal(leader.info("memory")["memory_limit"], str(bound), "INFO")
        load = Load(leader, options)
        for phase in (load.fill, load.read_and_write):
            with concurrent.futures.ThreadPoolExecutor(CONNECTIONS) as pool:
                list(pool.map(phase, range(CONNECTIONS)))
            peaks = [node.process.peak_resident_bytes() for node in cluster.nodes]
            print(f"  {phase.__name__}: peak RSS {', '.join(f'{peak / MIB:.0f}' for peak in peaks)} MiB", flush=True)
        on_disk = int(leader.info("persistence")["data_disk_bytes"])
        print(f"  {leader.call('DBSIZE')} keys, {on_disk / MIB:.0f} MiB on disk")
        expect(on_disk >= 9 * bound, f"only {on_disk} bytes of data")
        expect(max(peaks) <= bound * 1.2, f"{max(peaks)} bytes are more than a fifth above {bound}")


if __name__ == "__main__":
    run(main, mebibytes=(128, 96), value=(1000, 1000), nodes=(1, 1))
