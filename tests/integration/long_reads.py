"""Writes are answered while a long read is still running, and the read shows the state of its own place. Reads that
miss the cache give the right values and are counted. A node stops in order in the middle of a long read."""
import select

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster

PATIENCE_S = 120.0
OPTIONS = ("--request-timeout-ms", "120000", "--cache", "4MiB")
KEYS = 200_000
SPINNING = ("EVAL_RO", "for i = 1, 2e7 do end return redis.call('GET', KEYS[1])", 1, "flag")


def key(number):
    return b"key:%d" % number


def load(connection, count):
    for first in range(0, count, 1000):
        pairs = [part for number in range(first, first + 1000) for part in (key(number), b"%0100d" % number)]
        expect_equal(connection.call("MSET", *pairs), "OK", "MSET")


def overtaken(node, read, expected):
    """True if a write that was sent after the read was answered before it. The reply is checked in any case."""
    with node.connect(PATIENCE_S) as reader, node.connect(PATIENCE_S) as writer:
        writer.pipeline([("SET", "flag", "old"), ("DEL", "flag:later")])
        reader.send_raw(resp.encode(*read) + resp.encode("MSET", "flag", "new", "flag:later", 1))
        eventually(PATIENCE_S, "the write after the read is applied", lambda: writer.call("GET", "flag") == b"new")
        expect_equal(writer.call("SET", "other", 1), "OK", "SET beside the read")
        still_running = not select.select([reader.socket], [], [], 0)[0]
        expect_equal(reader.read_reply(), expected, f"reply to {read[0]}")
        expect_equal(reader.read_reply(), "OK", "reply to the write after it")
        return still_running


def writes_pass_long_reads(_):
    with Cluster(1, extra=OPTIONS) as cluster:
        node = cluster.nodes[0]
        with node.connect(PATIENCE_S) as connection:
            load(connection, KEYS)
            connection.call("RPUSH", "numbers", *range(KEYS))
        sort = ("SORT_RO", "numbers", "BY", "key:*", "LIMIT", 0, 1, "GET", "key:*")
        for read, expected in ((SPINNING, b"old"), (("KEYS", "flag*"), [b"flag"]), (sort, [b"0" * 100])):
            # A busy machine may let the read end first; without readers it always does.
            expect(any(overtaken(node, read, expected) for _ in range(20)), f"no write passed {read[0]}")


def reads_that_miss_the_cache(_):
    with Cluster(1, extra=OPTIONS) as cluster:
        node = cluster.nodes[0]
        with node.connect(PATIENCE_S) as connection:
            load(connection, 50_000)
        with node.connect(PATIENCE_S) as connection:
            connection.send_raw(resp.encode("SET", "flag", 1) + resp.encode(*SPINNING) + resp.encode("SET", "flag", 2))
            eventually(PATIENCE_S, "the long read has begun",
                       lambda: node.call("GET", "flag", timeout=PATIENCE_S) == b"2")
            expect_equal(node.stop(PATIENCE_S), 0, "exit code")
        node.start().wait_port(PATIENCE_S)
        cluster.wait_leader(PATIENCE_S)
        with node.connect(PATIENCE_S) as connection:
            hits = int(node.info("stats")["keyspace_hits"])
            numbers = range(0, 50_000, 50)
            replies = connection.pipeline([command for number in numbers for command in (
                ("GET", key(number)), ("SET", key(number), "new"), ("GET", key(number)))])
            expected = [reply for number in numbers for reply in (b"%0100d" % number, "OK", b"new")]
            expect(replies == expected, "GET SET GET on keys that are not cached")
            expect_equal(int(node.info("stats")["keyspace_hits"]) - hits, 2 * len(numbers), "keyspace_hits")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [writes_pass_long_reads, reads_that_miss_the_cache]))
