"""redis-benchmark runs its default tests; counts that ask for all the memory there is get an error on a cluster
that goes on; and the disk space of a deleted collection comes back on an idle node."""
import os
import random
import re
import resource
import subprocess

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster


def redis_benchmark_runs(_options):
    with Cluster(1) as cluster:
        rates = subprocess.run(["redis-benchmark", "-p", str(cluster.nodes[0].redis_port), "-n", "500", "--csv"],
                               capture_output=True, text=True, timeout=120, check=True).stdout
        expect({"LPUSH", "SPOP", "HSET", "ZPOPMIN"} <= set(re.findall(r'^"(\w+)', rates, re.M)), rates)


def huge_counts_are_refused_on_every_replica(_options):
    with Cluster(3) as cluster:
        for node in cluster.nodes:
            resource.prlimit(node.process.pid, resource.RLIMIT_DATA, (2 << 30, 2 << 30))
        with cluster.wait_leader().connect(timeout=60) as leader:
            leader.pipeline([("HSET", "h", "f", "v"), ("SADD", "s", "m"), ("ZADD", "z", "1", "m"),
                             ("SET", "big", "x" * (8 << 20)), ("RPUSH", "l", *["g"] * 1000)])
            for command in ("HRANDFIELD h -9000000000000", "HRANDFIELD h -4000000 WITHVALUES",
                            "SRANDMEMBER s -9000000000000", "ZRANDMEMBER z -9000000000000",
                            "SETBIT b 4294967296 1", "SETRANGE b 536870000 x",
                            "SORT l BY nosort GET bi*", "SORT l BY nosort GET bi* STORE out"):
                reply = leader.call(*command.split())
                expect(isinstance(reply, resp.Error) and str(reply).startswith("ERR"), f"{command}: {reply!r:.80}")
            expect_equal(leader.call("DBSIZE"), 5, "keys")
        expect_equal(len({repr(digest) for digest in cluster.digests().values()}), 1, "different digests")


def data_bytes(node):
    folder = os.path.join(node.dir, "data")
    return sum(entry.stat().st_size for entry in os.scandir(folder) if entry.name.endswith(".sst"))


def disk_space_comes_back(options):
    rng = random.Random(options.seed)
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        for removal in (("DEL", "list"), ("PEXPIRE", "list", "1"), ("FLUSHDB",)):
            for _ in range(16):
                node.call("RPUSH", "list", *(rng.randbytes(1000) for _ in range(1000)), timeout=60)
            expect_equal(node.stop(), 0, "exit code")
            expect(data_bytes(node) > 15 << 20, "the list is on the disk")
            node.start().wait_port()
            cluster.wait_leader().call(*removal)
            eventually(60.0, f"the space after {removal}", lambda: data_bytes(node) < 1 << 20)


def main(options):
    run_cases(options, [redis_benchmark_runs, huge_counts_are_refused_on_every_replica, disk_space_comes_back])


if __name__ == "__main__":
    run(main)
