"""Many keys with one expiry time leave an idle cluster promptly, on every node, while clients are served.

    --rounds N     keys; the time they took is printed
"""
import time

from kiwi.check import eventually, expect_equal, run
from kiwi.cluster import Cluster


def main(options):
    keys = options.rounds
    with Cluster(3) as cluster:
        leader = cluster.wait_leader()
        with leader.connect(60.0) as connection:
            due = time.time() + 1 + keys / 25_000
            for first in range(0, keys, 1000):
                batch = [("SET", f"key:{i}", "v", "PXAT", int(due * 1000)) for i in range(first, first + 1000)]
                expect_equal(set(connection.pipeline(batch)), {"OK"}, "replies")
            expect_equal(connection.call("SET", "stays", "v"), "OK", "SET")
            slowest = 0.0

            def only_one_is_left():
                nonlocal slowest
                asked = time.monotonic()
                size = connection.call("DBSIZE")
                slowest = max(slowest, time.monotonic() - asked)
                return size == 1
            # Far from a measure of speed: one clock entry per tick would take a minute for 20,000 keys.
            eventually(due - time.time() + 10 + keys / 10_000, "the keys are removed", only_one_is_left)
            print(f"  {keys} keys gone after {time.time() - due:.2f} s; slowest DBSIZE {slowest * 1000:.0f} ms")
        expect_equal(len({repr(digest) for digest in cluster.digests().values()}), 1, "different digests")


if __name__ == "__main__":
    run(main, rounds=(20_000, 20_000))
