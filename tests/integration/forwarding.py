"""With --follower-mode forward every node serves. A client whose node stays up sees no error while leaders are killed,
paused and transferred; each of its writes takes effect exactly once and in its order, and its reads are linearizable.

    --rounds N  changes of the leader
"""
import threading

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster

FORWARD = ["--follower-mode", "forward", "--request-timeout-ms", "30000"]
PIPELINE = 20


class Writer(threading.Thread):
    """Pipelines of pushes to a list of its own, with short and long reads between them."""

    def __init__(self, node, key, stop):
        super().__init__(daemon=True)
        self.node, self.key, self.stop = node, key, stop
        self.count = 0
        self.problem = None

    def run(self):
        try:
            with self.node.connect(timeout=60) as connection:
                while not self.stop.is_set():
                    self.one_pipeline(connection)
        except Exception as error:  # told by the main thread
            self.problem = error

    def one_pipeline(self, connection):
        commands, expected = [], []
        for number in range(self.count + 1, self.count + 1 + PIPELINE):
            commands.append(("RPUSH", self.key, str(number)))
            expected.append(number)
            if number % 3 == 0:
                commands.append(("LLEN", self.key) if number % 2 else ("LINDEX", self.key, "-1"))
                expected.append(number if number % 2 else str(number).encode())
        expect_equal(connection.pipeline(commands), expected, self.key)
        self.count += PIPELINE


def change_leader(cluster, home, how):
    leader = cluster.wait_leader()
    others = [node for node in cluster.nodes if node is not leader]
    if leader is home or how == "transfer":
        target = home if leader is not home else others[0]
        eventually(20.0, "a transfer", lambda: home.call("RAFT.TRANSFER_LEADER", str(target.id), timeout=60) == "OK")
    elif how == "kill":
        leader.kill9()
        cluster.wait_leader(among=others)
        leader.start().wait_port()
    else:
        leader.pause()
        cluster.wait_leader(among=others)
        leader.resume()


def writes_are_executed_once(options):
    stop = threading.Event()
    with Cluster(3, extra=FORWARD) as cluster:
        home = cluster.followers()[0]
        writers = [Writer(home, f"list{i}", stop) for i in range(4)]
        for writer in writers:
            writer.start()
        for number in range(options.rounds):
            before = [writer.count for writer in writers]
            eventually(60.0, "writes go on", lambda b=before: all(w.problem or w.count > c for w, c in zip(writers, b)))
            change_leader(cluster, home, ("kill", "pause", "transfer")[number % 3])
        stop.set()
        for writer in writers:
            writer.join()
            expect(writer.problem is None, writer.problem)
            expect(home.call("LRANGE", writer.key, "0", "-1", timeout=60) ==
                   [str(n + 1).encode() for n in range(writer.count)], f"{writer.key} has each element once")
        expect_equal(len({repr(digest) for digest in cluster.digests().values()}), 1, "different digests")


def reads_see_what_other_nodes_wrote(_options):
    with Cluster(3, extra=FORWARD) as cluster:
        connections = [node.connect(timeout=60) for node in cluster.nodes]
        for number in range(300):
            expect_equal(connections[number % 3].call("INCR", "n"), number + 1, "INCR")
            expect_equal(connections[number // 3 % 3].call("GET", "n"), str(number + 1).encode(), "GET")
        for connection in connections:
            expect_equal(connection.call("SET", "short", "1", "PX", "20"), "OK", "SET")
            eventually(10.0, "the key expires", lambda c=connection: c.call("EXISTS", "short") == 0)
            expect(isinstance(connection.call("RAFT.DIGEST"), int), "RAFT.DIGEST on any node")


def a_stale_read_does_not_see_its_connections_next_write(_options):
    with Cluster(3, extra=FORWARD) as cluster, cluster.wait_leader().connect() as busy:
        with cluster.followers()[0].connect(timeout=60) as connection:
            connection.pipeline([("READONLY",), ("SET", "n", "0")])
            for number in range(300):
                busy.send("INCR", "other")
                replies = connection.pipeline([("GET", "n"), ("INCR", "n")])
                expect_equal(replies, [str(number).encode(), number + 1], "GET and INCR")
                busy.read_reply()


def a_new_cluster_serves_its_first_command(_options):
    for extra in ([], FORWARD):
        with Cluster(1, extra=extra, start=False) as cluster:
            node = cluster.nodes[0].start()
            node.wait_port()
            expect_equal(node.call("HSET", "h", "f", "v", timeout=60), 1, f"HSET with {extra}")


def without_a_majority_nothing_is_called_refused_that_may_commit(_options):
    with Cluster(3, extra=["--follower-mode", "forward", "--request-timeout-ms", "1500"]) as cluster:
        home = cluster.followers()[0]
        others = [node for node in cluster.nodes if node is not home]
        eventually(20.0, "a first write", lambda: home.call("SET", "n", "0") == "OK")
        for node in others:
            node.pause()
        replies = [home.call("INCR", "n", timeout=60) for _ in range(2)]
        expect(all(isinstance(reply, resp.Error) for reply in replies), f"{replies}")
        for node in others:
            node.resume()
        total = eventually(20.0, "a read", lambda: [int(home.call("GET", "n"))])[0]
        expect(total <= sum(str(reply).startswith("TIMEOUT") for reply in replies), f"{total} after {replies}")


def main(options):
    run_cases(options, [writes_are_executed_once, reads_see_what_other_nodes_wrote,
                        a_stale_read_does_not_see_its_connections_next_write,
                        a_new_cluster_serves_its_first_command,
                        without_a_majority_nothing_is_called_refused_that_may_commit])


if __name__ == "__main__":
    run(main, rounds=(12, 6))
