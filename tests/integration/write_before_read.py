"""Clients that write a whole pipeline before they read: all are answered. One that reads slowly is slowed. One that
fills its buffer, or that of all, and takes no replies is closed, logged and counted."""
import concurrent.futures
import socket
import time

import redis

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.client import ConnectionLost
from kiwi.cluster import Cluster

MIB = 1 << 20
WORD = b"x" * 65536
ECHO, ECHOED = resp.encode("ECHO", WORD), b"$65536\r\n" + WORD + b"\r\n"
PATIENCE_S = 60.0
GETS = 500_000


def echoes(mib):
    return mib * MIB // len(WORD)


def connect(node):
    """With small buffers in the kernel, so that the node's limits decide."""
    connection = node.connect(PATIENCE_S)
    for option in (socket.SO_RCVBUF, socket.SO_SNDBUF):
        connection.socket.setsockopt(socket.SOL_SOCKET, option, 128 << 10)
    return connection


def expect_echoes(connection, count):
    with connection.socket.makefile("rb") as replies:
        for number in range(count):
            expect(replies.read(len(ECHOED)) == ECHOED, f"reply {number} of {count}")


def buffered(node):
    return int(node.info("clients")["total_query_buffer_bytes"])


def closed_for(node):
    """The limits that the log names, once for each client that INFO counts."""
    with open(node.log_path, encoding="utf-8") as log:
        limits = [line.split(" limit=")[1].split()[0] for line in log if "event=client_query_buffer_full" in line]
    expect_equal(int(node.info("stats")["client_query_buffer_limit_disconnections"]), len(limits), "closed clients")
    return limits


def stock_pipelines(_):
    with Cluster(1, extra=("--request-timeout-ms", "60000")) as cluster:
        node = cluster.nodes[0]
        client = redis.Redis(port=node.redis_port, host=node.host, socket_timeout=PATIENCE_S)
        for pairs, size in ((20_000, 1000), (20, MIB)):
            pipeline = client.pipeline(transaction=False)
            values = [b"%0*d" % (size, number) for number in range(pairs)]
            for value in values:
                pipeline.set("k", value).get("k")
            expect(pipeline.execute()[1::2] == values, f"{pairs} pairs of SET and GET of {size} bytes")
        client.set("k", "v" * 100)
        with connect(node) as connection:
            connection.send_raw(resp.encode("GET", "k") * GETS)
            connection.socket.shutdown(socket.SHUT_WR)
            with connection.socket.makefile("rb") as replies:
                expect(replies.read() == (b"$100\r\n" + b"v" * 100 + b"\r\n") * GETS, "the replies to GET")
        expect_equal((buffered(node), closed_for(node)), (0, []), "bytes left, and clients closed")


def at_the_limit_of_one(_):
    """Three clients at once, for longer than the node waits for one that takes nothing."""
    with Cluster(1, extra=("--client-query-buffer-limit", "1MiB")) as cluster, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        node = cluster.nodes[0]
        with connect(node) as deaf, connect(node) as slow, connect(node) as quitting:
            quitting.call("SET", "large", b"v" * (24 * MIB))
            quitting.send_raw(resp.encode("GET", "large") + resp.encode("QUIT"))
            written = pool.submit(slow.socket.sendall, ECHO * echoes(64))
            lost = pool.submit(deaf.send_raw, ECHO * echoes(64))
            with slow.socket.makefile("rb") as replies, quitting.socket.makefile("rb") as last_replies:
                taken, last_bytes, until = 0, 0, time.monotonic() + 6.5
                while taken < echoes(20) and (not lost.done() or time.monotonic() < until):
                    expect(replies.read(len(ECHOED)) == ECHOED, f"reply {taken} to the slow client")
                    last_bytes += len(last_replies.read(len(WORD)))
                    taken += 1
                    expect(buffered(node) <= 2 * MIB, "more is buffered than two clients may have")
                    time.sleep(0.1)
                expect(isinstance(lost.exception(), ConnectionLost), f"the deaf client met {lost.exception()!r}")
                for number in range(taken, echoes(64)):
                    expect(replies.read(len(ECHOED)) == ECHOED, f"reply {number} to the slow client")
                expect_equal(last_bytes + len(last_replies.read()), 24 * MIB + len(b"$25165824\r\n\r\n+OK\r\n"),
                             "bytes of the replies up to QUIT")
            written.result()
        expect_equal(eventually(10.0, "the log line", lambda: closed_for(node)), ["client-query-buffer-limit"], "limit")
        expect_equal(buffered(node), 0, "bytes left")


def at_the_limit_of_all(_):
    """One client has written all it wants, holds most of the total and never reads. It goes, not the next one."""
    with Cluster(1, extra=("--total-query-buffer-limit", "64MiB")) as cluster:
        node = cluster.nodes[0]
        with connect(node) as holder, connect(node) as ordinary:
            holder.send_raw(ECHO * echoes(63))
            eventually(30.0, "its requests are buffered", lambda: buffered(node) > 40 * MIB)
            ordinary.send_raw(ECHO * echoes(40))
            expect_echoes(ordinary, echoes(40))
            holder.wait_closed()
        expect_equal(eventually(10.0, "the log line", lambda: closed_for(node)), ["total-query-buffer-limit"], "limit")
        expect_equal(buffered(node), 0, "bytes left")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [stock_pipelines, at_the_limit_of_one, at_the_limit_of_all]))
