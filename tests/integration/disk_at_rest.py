"""After many updates of a few keys, a node at rest purges its log and deletes its spare segments. It takes writes
as before, and a crash then loses none."""
import glob
import os

from kiwi.bulk import folder_bytes, set_many
from kiwi.check import eventually, expect, expect_equal, run
from kiwi.cluster import Cluster

MIB = 1 << 20
KEYS = [f"key:{i}" for i in range(50)]
# Segments of about 2 MiB, each preallocated up to 1.5 MiB further. Up to 10 MiB of entries stay at rest.
FLAGS = ["--log-keep", "8MiB", "--disk-reserve", "16MiB"]


def update(node, mebibytes, seed):
    set_many(node.redis_port, KEYS * (2 * mebibytes), size=10_000, connections=1, depth=20, seed=seed)


def main(_options):
    with Cluster(1, extra=FLAGS) as cluster:
        node = cluster.wait_leader()
        log = os.path.join(node.dir, "log")
        update(node, 48, seed=1)
        busy = folder_bytes(log)
        expect(busy > 32 * MIB, f"the log takes only {busy} bytes, so this test shows nothing")
        eventually(120.0, "the log is small and has no spare segment",
                   lambda: folder_bytes(log) < 20 * MIB and not glob.glob(os.path.join(log, "free-*")))
        print(f"  the log took {busy / MIB:.0f} MiB, and takes {folder_bytes(log) / MIB:.0f} MiB at rest")
        expect_equal(node.call("SET", "after", "rest"), "OK", "the first write")
        update(node, 6, seed=2)
        values = node.call("MGET", "after", *KEYS)
        node.kill9()
        node.start().wait_port()
        expect(cluster.wait_leader().call("MGET", "after", *KEYS) == values, "other values after the crash")


if __name__ == "__main__":
    run(main)
