"""Connections that stay silent, that come from a browser, or that come when the node has no descriptor left."""
import contextlib
import os
import resource
import socket
import time

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster


def log_lines(node, event):
    with open(node.log_path, encoding="utf-8") as log:
        return [line for line in log if f"event={event} " in line]


def keepalive_timer_s(node, connection):
    """Seconds until the node's side of the connection probes, as the kernel lists it; None without that timer."""
    ends = [f"0100007F:{port:04X}" for port in (node.redis_port, connection.socket.getsockname()[1])]
    with open("/proc/net/tcp", encoding="ascii") as table:
        kind, ticks = next(row[5] for row in map(str.split, table) if row[1:3] == ends).split(":")
    return int(ticks, 16) / os.sysconf("SC_CLK_TCK") if kind == "02" else None


def keepalive(_):
    for flags, seconds in (((), 300), (("--tcp-keepalive", "900"), 900), (("--tcp-keepalive", "0"), 0)):
        with Cluster(1, extra=flags) as cluster, cluster.nodes[0].connect() as connection:
            node = cluster.nodes[0]
            connection.call("PING")
            if seconds:
                left = eventually(10.0, "a keep-alive timer", lambda n=node, c=connection: keepalive_timer_s(n, c))
                expect(seconds - 100 < left <= seconds, f"the first probe is due in {left} s with {flags}")
            else:
                expect_equal(keepalive_timer_s(node, connection), None, "the keep-alive timer")
            expect_equal(connection.call("CONFIG", "GET", "tcp-keepalive", "timeout"),
                         [b"tcp-keepalive", b"%d" % seconds, b"timeout", b"0"], "CONFIG GET")


def idle_clients(_):
    with Cluster(1, extra=("--timeout", "1")) as cluster:
        node = cluster.nodes[0]
        expect_equal(node.call("CONFIG", "GET", "timeout"), [b"timeout", b"1"], "CONFIG GET")
        began = time.monotonic()
        with node.connect(30.0) as silent, node.connect(30.0) as halfway:
            halfway.send_raw(b"*2\r\n$3\r\nGET")
            halfway.wait_closed()
            expect(time.monotonic() - began >= 1.0, "closed before the timeout")
            silent.wait_closed()


def a_client_that_waits_for_the_node_is_not_idle(_):
    with Cluster(1, start=False, extra=("--timeout", "1")) as cluster, socket.create_server(("127.0.0.1", 0)) as mute:
        node = cluster.nodes[0]
        node.initial_cluster = ""
        node.start().wait_port()
        with node.connect(30.0) as waiting:
            waiting.send("RAFT.CLUSTER", "JOIN", f"127.0.0.1:{mute.getsockname()[1]}")
            with node.connect(30.0) as later:
                later.wait_closed()
            expect("cmd=raft.cluster|join" in node.call("CLIENT", "LIST").decode(), "the waiting client was closed")


def a_browser_posts(_):
    body = b"SET k v\r\n"
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        for request, replies in ((b"POST / HTTP/1.1\r\nHost: a\r\n\r\n", b""),
                                 (b"PUT / HTTP/1.1\r\nhost: a\r\n\r\n", b"-ERR unknown command 'PUT'"),
                                 (resp.encode("INCR", "before") + resp.encode("post"), b":1\r\n")):
            with node.connect() as connection, connection.socket.makefile("rb") as heard:
                connection.send_raw(request + body)
                said = heard.read()
            expect(said.startswith(replies) and said.count(b"\n") == bool(replies), f"{request!r} got {said!r}")
            expect_equal(node.call("EXISTS", "k"), 0, f"keys set by the body after {request!r}")
        expect_equal(node.call("SET", "POST", "Host:"), "OK", "the words as arguments")
        eventually(10.0, "a log line", lambda: log_lines(node, "client_sent_http"))


def no_descriptors_left(_):
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        pid = node.process.pid
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        for port in (node.raft_port, node.redis_port):
            with node.connect(30.0) as earlier, contextlib.ExitStack() as stack:
                earlier.call("PING")
                resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))
                waiting = stack.enter_context(socket.create_connection((node.host, port), timeout=30.0))
                before = node.process.cpu_seconds()
                time.sleep(1.0)
                used = node.process.cpu_seconds() - before
                expect_equal(earlier.call("PING"), "PONG", "an open connection meanwhile")
                resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
                expect(used < 0.1, f"{used:.2f} s of CPU in a second without descriptors on port {port}")
                waiting.sendall(b"QUIT\r\n" * 10)  # the Raft port closes for it, too
                with contextlib.suppress(ConnectionResetError), waiting.makefile("rb") as heard:
                    heard.read()
            eventually(10.0, "one log line", lambda p=port: sum(
                f"port={p} " in line for line in log_lines(node, "accept_failed")) == 1)


if __name__ == "__main__":
    run(lambda options: run_cases(options, [keepalive, idle_clients, a_client_that_waits_for_the_node_is_not_idle,
                                            a_browser_posts, no_descriptors_left]))
