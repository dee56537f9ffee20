"""Making a node need a snapshot, and the subcommands that tests of storage have in common."""
from .check import eventually, expect, expect_equal
from .commands import command

SHORT_LOG = ("--log-keep", "16KiB", "--log-keep-entries", "64", "--log-laggard", "16KiB")


def fill(node, count, prefix="k", size=100):
    with node.connect(60.0) as connection:
        replies = connection.pipeline([("SET", f"{prefix}{i}", f"{i}:" + "x" * size) for i in range(count)],
                                      timeout=60.0)
    expect(all(reply == "OK" for reply in replies), "SET")


def purge_beyond(cluster, index):
    """Writes until the log of every running node begins after `index`."""
    def purged():
        fill(cluster.wait_leader(), 200, "filler")
        return all(int(node.info()["raft_log_purged_index"]) > index for node in cluster.nodes if node.running())
    eventually(60.0, f"the logs are purged beyond {index}", purged)


def catch_up_by_snapshot(cluster, node):
    """Stops `node`, lets the others purge what it lacks, and waits until it has installed a snapshot."""
    expect_equal(node.stop(), 0, "exit code")
    purge_beyond(cluster, cluster.wait_leader().applied() + 10)
    node.start().wait_port()
    eventually(60.0, f"node {node.id} installs a snapshot", lambda: int(node.info()["raft_snapshots_installed"]) > 0)
    expect_same_data(cluster)


def expect_same_data(cluster):
    digests = cluster.digests()
    expect_equal(len({repr(digest) for digest in digests.values()}), 1, f"different digests: {digests}")


def restore(folder, cluster):
    """Makes the directories of `cluster`, which is not started, from the backup."""
    for node in cluster.nodes:
        command("restore", "--from", folder, "--dir", node.dir, "--id", node.id, "--address", node.address,
                "--initial-cluster", cluster.initial_cluster)
