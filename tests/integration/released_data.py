"""The data directory and the backup of every release (tests/releases/) open with all their keys, and take writes."""
import os

from kiwi import releases
from kiwi.check import expect_equal, run, run_cases
from kiwi.cluster import Cluster
from kiwi.commands import command


def holds_and_goes_on(cluster, keys):
    cluster.start()
    expect_equal(releases.keys_of(cluster.wait_leader()), keys, "keys")
    expect_equal(cluster.wait_leader().call("SET", "new", "1"), "OK", "SET")
    expect_equal(set(cluster.stop_all().values()), {0}, "exit codes")
    cluster.start()
    expect_equal(releases.keys_of(cluster.wait_leader()), {**keys, b"new": (b"1", -1)}, "keys after a restart")


def directories_open(_options):
    for release in releases.releases():
        with Cluster(1, start=False) as cluster:
            node = cluster.nodes[0]
            node.dir = releases.unpack(release, "node", cluster.folder)
            command("inspect", node.dir)
            # The directory fixes the ports, so the test listens on a loopback address of its own.
            node.host = f"127.1.{os.getpid() >> 8 & 255}.{os.getpid() & 255}"
            node.extra = ["--bind", node.host]
            node.redis_port, node.raft_port = releases.REDIS_PORT, releases.RAFT_PORT
            node.initial_cluster = f"1={node.address}"
            holds_and_goes_on(cluster, releases.directory_keys())


def backups_are_restored(_options):
    for release in releases.releases():
        with Cluster(3, start=False) as cluster:
            backup = releases.unpack(release, "backup", cluster.folder)
            for node in cluster.nodes:
                command("restore", "--from", backup, "--dir", node.dir, "--id", node.id, "--address", node.address,
                        "--initial-cluster", cluster.initial_cluster)
            holds_and_goes_on(cluster, releases.flushed_keys())


if __name__ == "__main__":
    run(lambda options: run_cases(options, [directories_open, backups_are_restored]))
