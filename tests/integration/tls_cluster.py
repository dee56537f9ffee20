"""Mutual TLS between nodes: a running cluster moves there under writes, strangers stay out of the Raft port, snapshots
and JOIN work, and stock clients with a password and a certificate get through a fail-over."""
import contextlib
import os
import random
import socket
import subprocess
import unittest.mock

import redis

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.client import Connection, ConnectionLost
from kiwi.cluster import Cluster, Node
from kiwi.commands import NO_ANSWER, command
from kiwi.load import Load
from kiwi.members import on_leader, settled, voters
from kiwi.snapshots import SHORT_LOG, catch_up_by_snapshot, expect_same_data
from kiwi.tls import PATIENT, Certificate, logged, move_to, temporary_pki

PASSWORD = "two words"


def a_running_cluster_moves_to_tls(options):
    with Cluster(3, extra=PATIENT) as cluster:
        with Load([node.redis_port for node in cluster.nodes], 4, options.seed, timeout=20.0) as load:
            for mode in ("accept", "prefer", "yes"):
                for node in cluster.nodes:
                    move_to(mode, node, cluster, options.pki, load)
        expect(not logged(cluster.nodes[0], "raft_port_unprotected"), "a warning though the port is on loopback")
        expect_same_data(cluster)
        with cluster.wait_leader().connect(60.0) as connection:
            expect_equal(load.problems(connection)[:3], [], "problems")
        print(f"  {load.summary()}")


def strangers_stay_out_of_the_raft_port(options):
    pki = options.pki
    with pki.cluster(1) as cluster:
        node = cluster.nodes[0]

        def send_garbage(context):
            with contextlib.suppress(ConnectionLost), Connection(node.raft_port, timeout=30.0, tls=context) as link:
                link.send_raw(b"no frame of the peer protocol")
                link.wait_closed()
        strangers = (None, pki.context(None), pki.context(pki.foreign), pki.context(pki.client))
        for count, context in enumerate(strangers, 1):
            send_garbage(context)
            eventually(10.0, f"stranger {count} is rejected",
                       lambda n=count: logged(node, f"tls_handshake_failed port={node.raft_port}") == n)
        expect(not logged(node, "peer_dropped"), "a stranger's bytes were parsed")
        send_garbage(pki.context(pki.node))
        eventually(10.0, "a peer's bytes are parsed", lambda: logged(node, "peer_dropped"))
        expect(not logged(node, "tls_shared_ca"), "a warning though the CAs differ")


def a_node_verifies_whom_it_calls(options):
    """The peers' CA is an intermediate one, whose root has also signed the impostor's certificate."""
    root = options.pki.peers_ca
    intermediate = Certificate(root.folder, "intermediate", root)
    with options.pki.cluster(2, start=False) as cluster:
        honest, impostor = cluster.nodes
        honest.extra = intermediate.issue("honest").flags()
        honest.extra += ["--tls-ca-cert-file", intermediate.cert, "--tls-cluster", "yes"]
        honest.start()
        impostor.start()
        eventually(30.0, "the call fails", lambda: logged(honest, 'reason="TLS: certificate verify failed'))
        expect(not logged(impostor, "peer_welcome"), "the impostor got a Hello")
        expect(logged(honest, "tls_shared_ca"), "no warning of the shared CA")


def large_entries_and_snapshots(options):
    with options.pki.cluster(3, *PATIENT, *SHORT_LOG) as cluster, contextlib.ExitStack() as stalled:
        for node in cluster.nodes * 100:  # more than a Raft port holds
            stalled.enter_context(socket.create_connection(("127.0.0.1", node.raft_port))).sendall(b"\x16\x03\x01")
        value = random.Random(options.seed).randbytes(8 << 20)
        expect_equal(cluster.wait_leader().call("SET", "large", value, timeout=60.0), "OK", "SET")
        catch_up_by_snapshot(cluster, cluster.followers()[0])


def join_logs_in(options):
    with options.pki.cluster(1, *PATIENT, password=PASSWORD) as cluster:
        first = cluster.nodes[0]
        expect_equal(on_leader(cluster, "ACL", "SETUSER", "joiner", "on", ">its own", "+@admin"), "OK", "SETUSER")
        for number, (flags, password, answer) in enumerate((
                ([], None, "refuses: NOAUTH"),
                (["--masterauth", "wrong"], None, "refuses: WRONGPASS"),
                (["--requirepass", PASSWORD], PASSWORD, "OK"),
                (["--requirepass", PASSWORD, "--masteruser", "joiner", "--masterauth", "its own"], PASSWORD, "OK")), 2):
            node = Node(number, cluster.folder, options.pki.flags() + PATIENT + flags)
            node.tls, node.password = first.tls, password
            cluster.departed.append(node.start().wait_port())
            settled(cluster)
            reply = node.call("RAFT.CLUSTER", "JOIN", f"127.0.0.1:{first.redis_port}", timeout=60.0)
            expect(answer in reply, f"JOIN with {flags}: {reply}")
            expect_equal(logged(node, "masterauth_exposed"), flags[:1] == ["--masterauth"], f"a warning with {flags}")
            if answer == "OK":
                eventually(60.0, "it votes", lambda n=number: n in voters(cluster))
        for node in [first] + cluster.departed:
            expect(not logged(node, "its own") and not logged(node, PASSWORD), f"node {node.id} logs a password")


def backup_logs_in(options):
    with options.pki.cluster(1, password=PASSWORD) as cluster:
        expect_equal(on_leader(cluster, "ACL", "SETUSER", "keeper", "on", ">kept", "+raft.snapshot"), "OK", "SETUSER")

        def backup(name, *flags, **more):
            return command("backup", "--dir", cluster.nodes[0].dir, "--to", os.path.join(cluster.folder, name),
                           *options.pki.client_flags(), *flags, **more)
        expect("NOAUTH" in backup("a", exit_code=NO_ANSWER), "without a password")
        expect("WRONGPASS" in backup("a", "--pass", "wrong", exit_code=NO_ANSWER), "with a wrong one")
        expect("digest" in backup("a", "--pass", PASSWORD), "with --pass")
        with unittest.mock.patch.dict(os.environ, REDISCLI_AUTH="kept"):
            expect("digest" in backup("b", "--user", "keeper"), "with REDISCLI_AUTH")


def a_password_that_nobody_asks_for_does_no_harm(_options):
    with Cluster(1) as cluster:
        first, node = cluster.nodes[0], Node(2, cluster.folder, ["--masterauth", PASSWORD])
        command("backup", "--dir", first.dir, "--to", os.path.join(cluster.folder, "backup"), "--pass", PASSWORD)
        cluster.departed.append(node.start().wait_port())
        reply = node.call("RAFT.CLUSTER", "JOIN", f"127.0.0.1:{first.redis_port}", timeout=60.0)
        expect(reply.startswith("OK"), f"JOIN: {reply}")


def stock_clients_get_through_a_fail_over(options):
    pki = options.pki
    with pki.cluster(3, *PATIENT, password=PASSWORD) as cluster:
        leader = cluster.wait_leader()
        follower = cluster.followers(leader)[0]
        expect(b"tls-port" in leader.call("CLUSTER", "SHARDS")[0][3][0], "CLUSTER SHARDS names no tls-port")
        access = {"password": PASSWORD, "ssl": True, "ssl_ca_certs": pki.peers_ca.cert, "ssl_certfile": pki.client.cert,
                  "ssl_keyfile": pki.client.key, "socket_timeout": 20}
        # The leader last: redis-py 4.3 cannot open a further startup node once it is running (see redirect.py).
        addresses = [("127.0.0.1", node.redis_port) for node in [*cluster.followers(leader), leader]]
        clients = {"cluster": redis.RedisCluster(startup_nodes=[redis.cluster.ClusterNode(*a) for a in addresses],
                                                 dynamic_startup_nodes=False, **access),
                   "sentinel": redis.Sentinel(addresses, sentinel_kwargs=access, **access).master_for("mymaster")}

        def redis_cli(*words):
            return subprocess.run(["redis-cli", "-c", "-p", str(follower.redis_port), *pki.client_flags(), *words],
                                  env={**os.environ, "REDISCLI_AUTH": PASSWORD}, capture_output=True, text=True,
                                  timeout=60, check=False).stdout.strip()
        expect_equal(redis_cli("SET", "cli", "before"), "OK", "redis-cli")
        for name, client in clients.items():
            expect(client.set(name, "before"), f"redis-py in {name} mode")
        leader.kill9()
        eventually(60.0, "redis-cli", lambda: redis_cli("GET", "cli") == "before")
        for name, client in clients.items():
            eventually(60.0, f"redis-py in {name} mode",
                       lambda n=name, c=client: c.get(n) == b"before" and c.set("k", n))


def main(options):
    with temporary_pki() as options.pki:
        run_cases(options, [a_running_cluster_moves_to_tls, strangers_stay_out_of_the_raft_port,
                            a_node_verifies_whom_it_calls, large_entries_and_snapshots,
                            join_logs_in, backup_logs_in, a_password_that_nobody_asks_for_does_no_harm,
                            stock_clients_get_through_a_fail_over])


if __name__ == "__main__":
    run(main)
