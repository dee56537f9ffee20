"""A cluster activates a feature level once no member postpones it. The level then survives restarts, purges,
snapshots, a restore and a recovery, and a node that does not support it never becomes a voter."""
import os

from kiwi.bulk import received_snapshots, set_many
from kiwi.check import eventually, expect, expect_equal, run
from kiwi.cluster import Cluster
from kiwi.commands import command
from kiwi.members import fresh_node, on_leader, voters

BASE = "2"
POSTPONE = ["--max-feature-level", BASE]
SHORT_LOG = ["--log-keep", "16KiB", "--log-laggard", "16KiB"]


def levels(cluster):
    return {node.info()["raft_feature_level"] for node in cluster.nodes}


def restart(node, extra):
    expect_equal(node.stop(), 0, "exit code")
    node.extra = SHORT_LOG + extra
    node.start().wait_port()


def postponed_by(cluster, node):
    eventually(10.0, "the leader names the node",
               lambda: cluster.wait_leader().info()["raft_outdated_nodes"] == str(node.id))


def purge_all(cluster):
    applied = cluster.wait_leader().applied()

    def purged():
        set_many(cluster.wait_leader().redis_port, (f"k{i}" for i in range(500)))
        return all(int(node.info()["raft_log_purged_index"]) > applied for node in cluster.nodes)
    eventually(30.0, "the logs are purged", purged)


def main(_options):
    with Cluster(3, extra=SHORT_LOG, start=False) as cluster, Cluster(1, extra=POSTPONE, start=False) as copy:
        first, _, last = cluster.nodes
        last.extra += POSTPONE
        cluster.start()
        newest = first.info()["raft_supported_feature_level"]
        on_leader(cluster, "RAFT.TRANSFER_LEADER", str(first.id))
        postponed_by(cluster, last)
        purge_all(cluster)
        expect_equal(levels(cluster), {BASE}, "levels while one member postpones")
        expect("needs feature level 3" in str(cluster.wait_leader().call("HSET", "h", "f", "v")), "HSET is refused")
        restart(last, [])
        eventually(10.0, "activation", lambda: levels(cluster) == {newest})
        eventually(10.0, "HSET", lambda: cluster.wait_leader().call("HSET", "h", "f", "v") == 1)
        purge_all(cluster)

        new = fresh_node(cluster, SHORT_LOG + POSTPONE)
        on_leader(cluster, "RAFT.NODE", "ADD", str(new.id), new.address)
        postponed_by(cluster, new)
        expect_equal((new.info()["raft_last_log_index"], voters(cluster)), ("0", {1, 2, 3}), "an outdated learner")
        restart(new, [])
        eventually(20.0, "the upgraded node votes", lambda: new.id in voters(cluster))
        expect(received_snapshots(new), "it came by a snapshot")
        expect_equal(levels(cluster), {newest}, "levels")

        # With the flag nothing could raise the level again, so it has to come from the disk.
        backup = os.path.join(cluster.folder, "backup")
        command("backup", "--dir", cluster.wait_leader().dir, "--to", backup)
        cluster.stop_all()
        for node in cluster.nodes:
            node.extra = POSTPONE
        cluster.start()
        expect_equal(levels(cluster), {newest}, "levels after a restart")
        cluster.stop_all()
        command("recover", "--dir", first.dir, "--unsafe-sole-survivor", "--accept-data-loss")
        first.initial_cluster = ""
        node = copy.nodes[0]
        command("restore", "--from", backup, "--dir", node.dir, "--id", node.id, "--address", node.address,
                "--initial-cluster", copy.initial_cluster)
        for alone, one in ((cluster, first), (copy, node)):
            one.start().wait_port()
            info = alone.wait_leader().info()
            expect_equal((info["raft_feature_level"], info["raft_voters"]), (newest, "1"), "a new cluster")


if __name__ == "__main__":
    run(main)
