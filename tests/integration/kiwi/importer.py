"""`kiwi-node import` as a process, and a load for a Redis that it follows."""
import contextlib
import os
import random
import signal
import threading

from . import redis_data, resp
from .check import eventually, expect, expect_equal
from .cluster import kiwi_node
from .process import Process

UNSUPPORTED = 12
PATIENCE_S = 90.0


def address_of(node):
    return ["--address", f"127.0.0.1:{node.redis_port}"]


def url_of(redis):
    return ["--from", f"redis://127.0.0.1:{redis.redis_port}"]


def saved(redis):
    """The path of a fresh RDB file."""
    with redis.connect(PATIENCE_S) as connection:
        expect_equal(connection.call("SAVE"), "OK", "SAVE")
    return os.path.join(redis.folder, "dump.rdb")


def contents_of(server, exact=True):
    with server.connect(PATIENCE_S) as connection:
        return redis_data.contents(connection, exact)


class Importer(Process):
    """Runs beside the test."""

    def __init__(self, cluster, *flags):
        log_path = os.path.join(cluster.folder, f"import-{len(os.listdir(cluster.folder))}.log")
        super().__init__([kiwi_node(), "import", *map(str, flags)], log_path)

    def output(self):
        return self.log_tail(10000)

    def wait_for(self, text, times=1):
        def is_there():
            return not self.running() or self.output().count(text) >= times
        eventually(PATIENCE_S, f"the importer says {text!r}", is_there)
        expect(self.output().count(text) >= times, f"the importer ended without {text!r}:\n{self.output()}")
        return self

    def expect_end(self, exit_code, text):
        expect_equal(self.wait(PATIENCE_S), exit_code, f"the importer's exit code\n{self.output()}\n")
        expect(text in self.output(), f"no {text!r} in:\n{self.output()}")

    def resume(self):
        self.signal(signal.SIGCONT)

    def switch_over(self):
        self.signal(signal.SIGINT)
        self.expect_end(0, "caught up and stopped")


def _writes(rng, number):
    """Most would show if they ran twice or not at all, and many reach a replica in another form."""
    key = f"w{rng.randrange(20)}"
    return [["SELECT", rng.choice((0, 0, 3))], ["INCR", "count"], ["RPUSH", "log", number], ["APPEND", "text", "x"],
            *rng.choice((
                [["MULTI"], ["INCR", "both"], ["SELECT", 5], ["LPUSH", "both", number], ["EXEC"]],
                [["SET", key, number, "EX", 9000], ["GETEX", key, "PX", 8000000], ["INCRBYFLOAT", key, 0.1]],
                [["SADD", "s", number, -number, key], ["SPOP", "s"], ["HINCRBYFLOAT", "h", key, 0.25]],
                [["ZADD", "z", rng.random(), number, 0, key], ["BZPOPMIN", "z", 0],
                 ["BLMOVE", "log", "m", "LEFT", "LEFT", 0]],
                [["XADD", "q", "MINID", "~", 5, "LIMIT", 10, "*", "n", number], ["XTRIM", "q", "MAXLEN", "~", 50]],
                [["SELECT", 0], ["XADD", "stream:small", "*", "n", number],
                 ["XREADGROUP", "GROUP", "late", key, "STREAMS", "stream:small", ">"],
                 ["XAUTOCLAIM", "stream:small", "late", "thief", 0, 0, "COUNT", 1]],
                [["EVAL", "redis.call('incr', KEYS[1]) redis.call('rpush', KEYS[2], redis.call('time')[2])", 2,
                  "runs", "times"], ["PUBLISH", "news", number]]))]


@contextlib.contextmanager
def writing(redis):
    """Writes to a Redis that redis_data.fill() has filled. Gives a function that waits for some more writes."""
    stop, rounds, errors = threading.Event(), [0], []

    def write():
        rng = random.Random(1)
        with redis.connect(PATIENCE_S) as connection:
            while not stop.wait(0.005) and rounds[0] < 100000:
                rounds[0] += 1
                replies = connection.pipeline(_writes(rng, rounds[0]))
                errors.extend(each for each in replies if isinstance(each, resp.Error))

    def more():
        wanted = rounds[0] + 40
        eventually(PATIENCE_S, "more writes", lambda: rounds[0] >= wanted)

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield more
    finally:
        stop.set()
        thread.join()
    expect_equal(errors[:3], [], "errors of the load")
