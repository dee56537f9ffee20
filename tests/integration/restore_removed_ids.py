"""A cluster is restored under ids that the backed-up cluster had removed."""
from kiwi.check import eventually, expect_equal, run
from kiwi.cluster import Cluster
from kiwi.commands import command
from kiwi.members import fresh_node, on_leader, settled, voters
from kiwi.snapshots import expect_same_data, fill, restore


def main(_):
    with Cluster(3) as cluster, Cluster(3, start=False) as copy:
        fill(cluster.wait_leader(), 100)
        for old in list(cluster.nodes):
            new = fresh_node(cluster)
            settled(cluster)
            on_leader(cluster, "RAFT.NODE", "REPLACE", str(old.id), str(new.id), new.address)
            wanted = {node.id for node in cluster.nodes} - {old.id}
            eventually(30.0, f"node {old.id} is replaced", lambda w=wanted: voters(cluster) == w)
            settled(cluster)
            old.kill9()
            cluster.nodes.remove(old)
        leader = cluster.wait_leader()
        expect_equal(leader.info()["raft_removed_nodes"].split(), ["1", "2", "3"], "removed nodes")
        command("backup", "--dir", leader.dir, "--to", f"{cluster.folder}/backup")
        restore(f"{cluster.folder}/backup", copy)
        copy.start()
        expect_equal(copy.wait_leader().call("DBSIZE"), 100, "keys")
        expect_same_data(copy)
        expect_equal([node.info()["raft_removed"] for node in copy.nodes], ["0"] * 3, "raft_removed")


if __name__ == "__main__":
    run(main)
