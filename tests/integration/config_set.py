"""CONFIG SET takes effect in the node that receives it, until that node restarts."""
import contextlib
import resource

from connections import keepalive_timer_s, log_lines
from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.client import TimedOut
from kiwi.cluster import Cluster


def configure(target, *pairs):
    expect_equal(target.call("CONFIG", "SET", *pairs), "OK", f"CONFIG SET {pairs}")


def timeout_and_log_level(_):
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        client = {}
        for level in ("warning", "verbose"):
            with node.connect(30.0) as silent:
                client[level] = silent.call("CLIENT", "ID")
                configure(silent, "timeout", "1", "loglevel", level)
                silent.wait_closed()
            eventually(30.0, "no timeout", lambda: node.call("CONFIG", "SET", "timeout", "0") == "OK")

        def logged(level):
            return any(f" client={client[level]} " in line for line in log_lines(node, "client_timed_out"))
        eventually(10.0, "a line at debug level", lambda: logged("verbose"))
        expect(not logged("warning"), "a debug line at the level warning")


def keepalive(_):
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        configure(node, "tcp-keepalive", "900")
        with node.connect() as connection:
            connection.call("PING")
            eventually(10.0, "the new keep-alive timer", lambda: 800 < keepalive_timer_s(node, connection) <= 900)


def max_clients(_):
    with Cluster(1) as cluster, cluster.nodes[0].connect() as admin:
        node = cluster.nodes[0]
        configure(admin, "maxclients", "1")
        with node.connect() as late:
            expect_equal(late.read_reply(), "ERR max number of clients reached", "one too many")
        soft = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)[0]
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (soft, soft))
        refused = admin.call("CONFIG", "SET", "maxclients", str(soft))
        expect(isinstance(refused, resp.Error) and "try with" in refused, f"more than descriptors: {refused}")
        most = refused.split()[-1]
        configure(admin, "maxclients", most)
        expect_equal(node.info("clients")["maxclients"], most, "INFO, over a second connection")


def query_buffers(_):
    for limit in ("client-query-buffer-limit", "total-query-buffer-limit"):
        with Cluster(1) as cluster, cluster.nodes[0].connect(1.0) as deaf:
            node = cluster.nodes[0]
            configure(node, limit, "100k")
            with contextlib.suppress(TimedOut):
                deaf.send_raw(resp.encode("ECHO", b"x" * 65536) * 1000)
            eventually(20.0, f"a backlog at {limit}",
                       lambda n=node: n.info("clients")["total_query_buffer_bytes"] == "100000"
                       or log_lines(n, "client_query_buffer_full"))


def local_until_restart(_):
    with Cluster(2) as cluster:
        follower, = cluster.followers()
        configure(follower, "timeout", "700")
        for node in cluster.nodes:
            expect_equal(node.call("CONFIG", "GET", "timeout")[1], b"700" if node is follower else b"0", "timeout")
        follower.kill9()
        follower.start().wait_port()
        expect_equal(follower.call("CONFIG", "GET", "timeout")[1], b"0", "timeout after a restart")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [timeout_and_log_level, keepalive, max_clients, query_buffers,
                                            local_until_restart]))
