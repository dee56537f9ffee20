"""More work than a node takes at once. While it gets on, pipelines take turns and each is answered in its order. When
it does not, they are refused after a time, and what is refused is not done."""
import collections
import contextlib

from kiwi import resp
from kiwi.check import expect, expect_equal, run, run_cases
from kiwi.client import outcome_of_reply
from kiwi.cluster import Cluster

CLIENTS = 400


@contextlib.contextmanager
def crowd(node):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(node.connect(60.0)) for _ in range(CLIENTS)]


def pipelines_take_turns(_):
    """360,000 commands are in the sockets when the node looks: three times as many reads as the replica lets wait."""
    steps, reads = 100, 8
    wanted = b"".join(b":%d\r\n" % n + b"$%d\r\n%d\r\n" % (len(str(n)), n) * reads for n in range(1, steps + 1))
    with Cluster(1, extra=("--request-timeout-ms", "60000")) as cluster, crowd(cluster.nodes[0]) as clients:
        node = cluster.nodes[0]
        node.pause()
        for number, client in enumerate(clients):
            client.send_raw((resp.encode("INCR", number) + resp.encode("GET", number) * reads) * steps)
        node.resume()
        for number, client in enumerate(clients):
            with client.socket.makefile("rb") as replies:
                expect(replies.read(len(wanted)) == wanted, f"client {number} got other replies than 1, 2, 3, ...")
        expect(int(node.info("stats")["admission_waits"]) > 0, "nobody had to wait")


def a_stalled_leader_refuses(_):
    """The followers stand still, and the leader does not know yet."""
    value = "x" * 150_000  # all together: seven times what the node takes at once
    with Cluster(3, extra=("--request-timeout-ms", "2000", "--election-timeout-ms", "3000")) as cluster:
        leader = cluster.wait_leader(60.0)
        with crowd(leader) as clients:
            for follower in cluster.followers(leader):
                follower.pause()
            for number, client in enumerate(clients):
                client.send("SET", number, value)
            expect_equal(leader.call("PING"), "PONG", "a health check meanwhile")
            ends = [outcome_of_reply(client.read_reply()).kind for client in clients]
        print(f"  {dict(collections.Counter(ends))}")
        expect("done" not in ends, "a write was acknowledged without a majority")
        expect(int(leader.info("stats")["admission_refusals"]) > 0, "nothing was refused for having waited")
        for follower in cluster.followers(leader):
            follower.resume()
        cluster.digests()  # whatever will be done is done
        refused = [number for number, end in enumerate(ends) if end == "refused"]
        expect_equal(cluster.wait_leader().call("EXISTS", *refused), 0, "refused writes that were done")


def the_bound_is_the_operators(_):
    """Half a megabyte of commands at once."""
    for flags, waits in (((), False), (("--max-in-flight", "64KiB"), True)):
        with Cluster(1, extra=flags) as cluster, crowd(cluster.nodes[0]) as clients:
            node = cluster.nodes[0]
            node.pause()
            for client in clients:
                client.send_raw(resp.encode("SET", "k", "v") * 5)
            node.resume()
            expect_equal({client.read_reply() for client in clients for _ in range(5)}, {"OK"}, "replies")
            expect_equal(int(node.info("stats")["admission_waits"]) > 0, waits, f"somebody waited with {flags}")


def main(options):
    run_cases(options, [pipelines_take_turns, a_stalled_leader_refuses, the_bound_is_the_operators])


if __name__ == "__main__":
    run(main)
