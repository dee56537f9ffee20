"""IPv6, host names and wildcards in commands, redirects and subcommands; members that move to another address."""
import os
import socket

from redis.cluster import ClusterNode, RedisCluster

from kiwi import resp
from kiwi.check import Unavailable, eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, Node
from kiwi.commands import BAD_DIRECTORY, command, inspect
from kiwi.members import on_leader, settled, voters
from kiwi.process import free_port


class NodeAt(Node):
    """A node whose --address has any host, and can be left out."""

    def __init__(self, node_id, folder, host, extra=()):
        super().__init__(node_id, folder, extra)
        self.host = self.announced = host
        self.only_dir = False

    @property
    def address(self):
        host = f"[{self.announced}]" if ":" in self.announced else self.announced
        return f"{host}:{self.redis_port}@{self.raft_port}"

    def command(self):
        return [super().command()[0], "--dir", self.dir, *self.extra] if self.only_dir else super().command()

    def logged(self, event):
        with open(self.log_path, encoding="utf-8") as log:
            return f"event={event} " in log.read()


def cluster_at(*hosts, extra=(), reached_at=None):
    cluster = Cluster(0)
    cluster.nodes = [NodeAt(number, cluster.folder, host, extra) for number, host in enumerate(hosts, 1)]
    for node in cluster.nodes:
        node.initial_cluster = ",".join(f"{other.id}={other.address}" for other in cluster.nodes)
        if reached_at:
            node.host = reached_at
            node.extra += ["--bind", f"[{reached_at}]" if ":" in reached_at else reached_at]
    return cluster


def listed(node):
    return {member[1]: member[3].decode() for member in node.call("RAFT.NODES")}


def activated(cluster):
    eventually(20.0, "feature level 3", lambda: all(int(n.info()["raft_feature_level"]) >= 3 for n in cluster.nodes))


def expect_announced(cluster, host):
    """In Redis' forms: an IPv6 address has no brackets in any of them."""
    def check():
        leader = cluster.wait_leader()
        for node in cluster.nodes:
            expect_equal({entry[0].decode() for entry in node.call("CLUSTER", "SLOTS")[0][2:]}, {host}, "SLOTS")
            for member in node.call("CLUSTER", "SHARDS")[0][3]:
                expect_equal(member[4:8], [b"ip", host.encode(), b"endpoint", host.encode()], "SHARDS")
            expect_equal({line.split()[1] for line in node.call("CLUSTER", "NODES").decode().splitlines()},
                         {f"{host}:{n.redis_port}@{n.raft_port}" for n in cluster.nodes}, "NODES")
            if node is not leader:
                for words in (("DBSIZE",), ("RAFT.DIGEST",), ("RAFT.NODE", "CANCEL")):
                    expect_equal(node.call(*words), resp.Error(f"MOVED 0 {host}:{leader.redis_port}"), "redirect")
                expect_equal(node.info("replication")["master_host"], host, "master_host")
                expect(leader.info("replication")["slave0"].startswith(f"ip={host},"), "slave0")
        return True
    eventually(20.0, f"{host} is announced", check)


def grows_and_serves(host):
    with cluster_at(host) as cluster:
        first = cluster.nodes[0]
        for number in (2, 3):  # the third asks a follower, and follows its redirect
            node = NodeAt(number, cluster.folder, host)
            target = cluster.nodes[-1].address.split("@")[0]
            cluster.nodes.append(node.start().wait_port())
            reply = node.call("RAFT.CLUSTER", "JOIN", target, timeout=30.0)
            expect(reply.startswith("OK"), f"JOIN {target} answered {reply!r}")
            eventually(30.0, "it votes", lambda n=number: n in voters(cluster))
            settled(cluster)
        expect_announced(cluster, host)
        printed = listed(first)[2]
        expect("member already" in on_leader(cluster, "RAFT.NODE", "ADD", "2", printed), f"{printed} is not parsed")
        client = RedisCluster(startup_nodes=[ClusterNode(host, cluster.nodes[2].redis_port)], socket_timeout=20)
        expect(client.set("k", "v") and client.get("k") == b"v", "a stock cluster client")
        for number, flags in enumerate(((), ("--address", first.address.split("@")[0]))):
            command("backup", "--dir", first.dir, "--to", os.path.join(cluster.folder, f"backup-{number}"), *flags)
        return first.call("CLIENT", "INFO").decode()


def host_names(_):
    grows_and_serves("localhost")


def ipv6(_):
    client = grows_and_serves("::1")
    expect(" addr=[::1]:" in client and " laddr=[::1]:" in client, f"CLIENT INFO says {client}")
    with cluster_at("::", reached_at="::1") as cluster:
        expect_announced(cluster, "::1")


def a_wildcard_is_not_announced(_):
    with cluster_at("0.0.0.0", "0.0.0.0", reached_at="127.0.0.1") as cluster:
        expect_announced(cluster, "127.0.0.1")
        activated(cluster)
        for node in cluster.nodes:
            eventually(10.0, "a warning", lambda n=node: n.logged("wildcard_address"))
            node.announced = "localhost"
            change_address(cluster, node.id, node.address)
        expect_announced(cluster, "localhost")


def change_address(cluster, node_id, address):
    reply = on_leader(cluster, "RAFT.NODE", "ADDRESS", str(node_id), address)
    expect(reply.startswith("OK configuration"), f"RAFT.NODE ADDRESS answered {reply!r}")


def move(cluster, node):
    """Changes the membership. Returns what restarts the node at its new address."""
    ports = free_port(), free_port()
    address = f"127.0.0.1:{ports[0]}@{ports[1]}"
    change_address(cluster, node.id, address)

    def restart():
        if node.running():
            eventually(20.0, "the node hears of its move", lambda: listed(node)[node.id] == address)
            node.kill9()
        node.redis_port, node.raft_port = ports
        node.start().wait_port()
    return restart


def expect_all_take_part(cluster):
    expect_equal(on_leader(cluster, "SET", "k", "v"), "OK", "a write")
    expect_equal(len({str(digest) for digest in cluster.digests().values()}), 1, "different digests")
    for node in cluster.nodes:
        expect_equal(listed(node), {n.id: n.address for n in cluster.nodes}, f"the members at node {node.id}")


def a_lone_node_moves(_):
    with cluster_at("127.0.0.1") as cluster:
        node = cluster.nodes[0]
        old = node.address
        on_leader(cluster, "SET", "kept", "1")
        for node.only_dir in (False, True):  # with the new --address beside the old --initial-cluster; with no flags
            move(cluster, node)()
            expect_equal(on_leader(cluster, "GET", "kept"), b"1", "the data")
        eventually(10.0, "a backup finds the node",
                   lambda: command("backup", "--dir", node.dir, "--to", os.path.join(cluster.folder, "backup")))
        move(cluster, node)
        node.stop()
        moved = inspect(node.dir)["membership"]["members"][0]["address"]
        says = command("--dir", node.dir, "--address", old, exit_code=BAD_DIRECTORY)
        expect(old in says and moved in says, f"the old address is rejected with {says!r}")
        command("recover", "--dir", node.dir, "--unsafe-sole-survivor", "--accept-data-loss")
        node.redis_port = int(moved.split(":")[1].split("@")[0])
        node.start().wait_port()
        expect_equal(on_leader(cluster, "GET", "kept"), b"1", "the data after a recovery")


def a_lone_node_can_take_a_move_back(_):
    """Nobody else could correct an address that it cannot listen on."""
    with cluster_at("127.0.0.1") as cluster:
        node = cluster.nodes[0]
        on_leader(cluster, "RAFT.NODE", "ADDRESS", "1", f"127.0.0.1:{free_port()}@{free_port()}")
        node.stop()
        node.start().wait_port()
        on_leader(cluster, "RAFT.NODE", "ADDRESS", "1", node.address)
        expect(node.address.encode() in node.call("RAFT.NODES")[0], "the address in the membership")


def both_of_two_move(_):
    """Each is needed to commit its own move, at its old address."""
    with cluster_at("127.0.0.1", "127.0.0.1") as cluster:
        activated(cluster)
        for restart in [move(cluster, node) for node in cluster.nodes]:
            restart()
        expect_all_take_part(cluster)


def moves_that_a_node_misses(_):
    with cluster_at("127.0.0.1", "127.0.0.1", "127.0.0.1") as cluster:
        activated(cluster)
        first, second, absent = cluster.nodes
        absent.stop()
        restart_absent = move(cluster, absent)
        for node in (first, second):  # so the absent node knows nobody's address, not even its own
            move(cluster, node)()
        restart_absent()
        expect_all_take_part(cluster)
        eventually(10.0, "its directory has the address", lambda: absent.logged("address_recorded"))

        first.stop()
        wrong = f"127.0.0.1:{free_port()}@{free_port()}"
        says = command("--dir", first.dir, "--address", wrong, exit_code=BAD_DIRECTORY)
        expect(first.address in says.splitlines()[-1], f"an address that nobody confirms ends with {says!r}")
        first.only_dir = True
        first.start().wait_port()
        expect_all_take_part(cluster)


def rejected_moves(_):
    with cluster_at("127.0.0.1", extra=("--max-feature-level", "2")) as cluster:
        node = cluster.nodes[0]
        for words, reason in ((("1", "127.0.0.1:1@2"), "TRYAGAIN changing an address needs feature level 3"),
                              (("2", "127.0.0.1:1@2"), "ERR node 2 is not a member"),
                              (("1", "a b:1@2"), "ERR the host is neither"), (("1", "::1@2"), "ERR '::1@2' is not")):
            reply = node.call("RAFT.NODE", "ADDRESS", *words)
            expect(reply.startswith(reason), f"RAFT.NODE ADDRESS {words} answered {reply!r}")
        expect_equal(listed(node), {1: node.address}, "the members")


def main(options):
    run_cases(options, [host_names, a_wildcard_is_not_announced, a_lone_node_moves, a_lone_node_can_take_a_move_back,
                        both_of_two_move,
                        moves_that_a_node_misses, rejected_moves])
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
        raise Unavailable(f"no IPv6 on loopback: {error}") from error
    run_cases(options, [ipv6])


if __name__ == "__main__":
    run(main)
