"""Directories as operators provide them: with lost+found, and with symlinks. See also directories_as_root.py."""
import glob
import os

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster
from kiwi.commands import command, flip, inspect
from kiwi.snapshots import SHORT_LOG, catch_up_by_snapshot, expect_same_data, fill, restore


def as_new_volume(folder):
    os.makedirs(f"{folder}/lost+found")
    with open(f"{folder}/lost+found/#12", "w", encoding="ascii") as file:
        file.write("what fsck found")
    return folder


def expect_volume_kept(folder):
    expect_equal(os.listdir(f"{folder}/lost+found"), ["#12"], f"lost+found of {folder}")


def lost_and_found(_):
    with Cluster(1, start=False) as cluster, Cluster(1, start=False) as copy:
        node, backup = cluster.nodes[0], f"{cluster.folder}/backup"
        volumes = [as_new_volume(folder) for folder in (node.dir, backup, copy.nodes[0].dir)]
        cluster.start()
        fill(node, 100)
        command("backup", "--dir", node.dir, "--to", backup)
        restore(backup, copy)
        copy.start()
        expect_equal(copy.nodes[0].call("DBSIZE"), 100, "restored keys")
        for folder in volumes:
            expect_volume_kept(folder)


def survives_snapshots_and_corruption(cluster, nodes):
    """Each of `nodes` installs a snapshot and starts again. The first then quarantines its data and gets it back."""
    cluster.start()
    fill(cluster.wait_leader(), 100)
    for node in nodes:
        catch_up_by_snapshot(cluster, node)
        expect_equal(node.stop(), 0, "exit code")
        expect_equal(inspect(node.dir)["verdict"], "whole", "verdict after an install")
        node.start().wait_port()
    node = nodes[0]
    expect_equal(node.stop(), 0, "exit code")
    flip(glob.glob(f"{node.dir}/data/MANIFEST-*")[0], 20)
    node.start().wait_port()
    eventually(60.0, "its data is back", lambda: int(node.info()["raft_snapshots_installed"]) > 0)
    expect_same_data(cluster)
    command("backup", "--dir", node.dir, "--to", f"{cluster.folder}/backup")
    expect_equal(node.stop(), 0, "exit code")
    aside = [folder["path"] for folder in inspect(node.dir)["set_aside"]]
    expect_equal(aside, [f"{node.dir}/data/data.damaged-1"], "quarantined, on the same volume")
    expect(glob.glob(f"{aside[0]}/*.sst"), "the quarantined files")


def symlinks(_):
    with Cluster(3, start=False, extra=SHORT_LOG) as cluster:
        node = cluster.nodes[0]
        os.makedirs(node.dir)
        volumes = {name: as_new_volume(f"{cluster.folder}/{name}-volume") for name in ("data", "log", "snapshots")}
        for name, volume in volumes.items():
            os.symlink(volume, f"{node.dir}/{name}")
        survives_snapshots_and_corruption(cluster, [node])
        for name, volume in volumes.items():
            expect_equal(os.readlink(f"{node.dir}/{name}"), volume, f"where {name} leads")
            expect_volume_kept(volume)


def symlink_left_as_old_data(_):
    """What version 0.1.0 leaves when it installs a snapshot while DIR/data is a symlink."""
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        fill(node, 10)
        expect_equal(node.stop(), 0, "exit code")
        os.makedirs(f"{cluster.folder}/volume")
        os.symlink(f"{cluster.folder}/volume", f"{node.dir}/data.old")
        cluster.start()
        expect_equal(node.call("DBSIZE"), 10, "keys")


def lost_and_found_left_in_old_data(_):
    """What an install leaves when DIR/data was copied from a volume's root."""
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        expect_equal(node.stop(), 0, "exit code")
        as_new_volume(f"{node.dir}/data.old")
        cluster.start()
        expect_volume_kept(f"{node.dir}/data")


def reserved_blocks_are_not_free(_):
    """Tells something only for root, on a file system with reserved blocks."""
    with Cluster(1) as cluster:
        node = cluster.nodes[0]

        def as_df_says():
            disk = os.statvfs(node.dir)
            return abs(int(node.info()["raft_disk_free_bytes"]) - disk.f_bavail * disk.f_frsize) < 256 << 20
        eventually(10.0, "the node counts as free what df calls available", as_df_says)


def main(options):
    run_cases(options, [lost_and_found, symlinks, symlink_left_as_old_data, lost_and_found_left_in_old_data,
                        reserved_blocks_are_not_free])


if __name__ == "__main__":
    run(main)
