"""What is said of a key's size: OBJECT ENCODING on both sides of each of Redis' limits, MEMORY USAGE, and what
redis-cli makes of them. And SORT, which takes many elements and rejects too many."""
import subprocess

from kiwi.check import expect, expect_equal, run
from kiwi.cluster import Cluster
from kiwi.redis_reference import RedisReference


def pairs(count, first, second):
    return [word for number in range(count) for word in (first(number), second(number))]


def encodings(redis, kiwi):
    commands = [["RPUSH", "k", "a"], ["XADD", "k", "1-1", "f", "v"], ["SADD", "k", 1, "01"],
                ["SETBIT", "k", 1 << 24, 1]]
    for count in (128, 129, 512, 513):
        commands += [["SADD", "k", *range(count)], ["HSET", "k", *pairs(count, str, str)],
                     ["ZADD", "k", *pairs(count, str, str)]]
    for text in ("x" * 64, "x" * 65):
        commands += [["HSET", "k", "a", "b", text, "v"], ["HSET", "k", "a", "b", "f", text],
                     ["ZADD", "k", 1, "a", 2, text]]
    for command in commands:
        wanted, found = (each.pipeline([["DEL", "k"], command, ["OBJECT", "ENCODING", "k"]])[2]
                         for each in (redis, kiwi))
        expect_equal(found, wanted, f"the encoding after {command[:6]} of {len(command)} words")


def usage(kiwi, port):
    def text(number):
        return f"{number:0100}"
    data = {"string": (["SET", "string", "x" * 300000], 300000),
            "list": (["RPUSH", "list", *map(text, range(3000))], 300000),
            "set": (["SADD", "set", *map(text, range(3000))], 300000),
            "hash": (["HSET", "hash", *pairs(3000, text, text)], 600000),
            "zset": (["ZADD", "zset", *pairs(3000, str, text)], 600000),  # it keeps each member twice
            "stream": (["XADD", "stream", "*", *pairs(1500, text, text)], 300000)}
    kiwi.pipeline([["FLUSHALL"], ["SET", "small", "x"], ["RPUSH", "short", "x"]])
    kiwi.pipeline([command for command, _ in data.values()])
    for key, (_, size) in data.items():
        for samples in ([], ["SAMPLES", 0], ["SAMPLES", 7]):
            found = kiwi.call("MEMORY", "USAGE", key, *samples)
            expect(size < found < 1.3 * size, f"MEMORY USAGE {key} {samples}: {found} for {size} bytes of data")
    for option in ("--bigkeys", "--memkeys"):
        report = subprocess.check_output(["redis-cli", "-p", str(port), option], text=True, timeout=60)
        for key in data:
            expect(f"{key} found '\"{key}\"'" in report, f"{option} names the largest {key}:\n{report}")


def sort_limits(kiwi):
    kiwi.pipeline([["FLUSHALL"], ["HSET", "h:1", "f", 5, "other", "x" * 1900], ["SET", "s:1", "x" * (1 << 20)],
                   ["RPUSH", "list", *[1] * 150000], ["SET", "kept", "before"]])
    expect_equal(kiwi.call("SORT_RO", "list", "BY", "h:*->f", "LIMIT", 0, 1, "GET", "h:*->f"), [b"5"],
                 "hashes that were looked into do not add up")
    for options in (["GET", "s:*"], ["BY", "s:*", "ALPHA"], ["GET", "#"] * 1000):
        reply = kiwi.call("SORT", "list", *options, "STORE", "kept")
        expect("needs more than" in str(reply), f"SORT with {options[:3]}: {reply}")
    expect_equal(kiwi.call("GET", "kept"), b"before", "the destination")


def main(_options):
    with RedisReference() as reference, Cluster(1) as cluster:
        with reference.connect(30) as redis, cluster.nodes[0].connect(timeout=60) as kiwi:
            encodings(redis, kiwi)
            usage(kiwi, cluster.nodes[0].redis_port)
            sort_limits(kiwi)


if __name__ == "__main__":
    run(main)
