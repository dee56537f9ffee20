"""Directories as operators provide them: mount points, and a node under a uid of its own while root runs the
subcommands. Needs root."""
import contextlib
import os
import shutil
import subprocess

from directories import as_new_volume, expect_volume_kept, survives_snapshots_and_corruption
from full_disk import small_disk
from kiwi.check import Unavailable, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import STORAGE_FAILURE, command
from kiwi.snapshots import SHORT_LOG, fill, restore

SERVICE, STRANGER = 54321, 54322  # in no passwd file


def as_user(uid):
    return ["setpriv", f"--reuid={uid}", f"--regid={uid}", "--clear-groups", "--pdeathsig=keep"]


def as_service(cluster, owner=SERVICE):
    """Its node runs as SERVICE, in the root of a volume whose parent it can neither read nor write."""
    node = cluster.nodes[0]
    os.chmod(cluster.folder, 0o711)
    node.program = shutil.copy(kiwi_node(), cluster.folder)
    os.chmod(node.program, 0o755)
    as_new_volume(node.dir)
    os.chmod(f"{node.dir}/lost+found", 0o700)
    os.chown(node.dir, owner, SERVICE)
    os.chmod(node.dir, 0o775)
    plain = node.command
    node.command = lambda: as_user(SERVICE) + plain()
    return node


def expect_all_of_service(node):
    others = [f"{path}/{name}" for path, folders, files in os.walk(node.dir) for name in folders + files
              if "lost+found" not in f"{path}/{name}" and os.lstat(f"{path}/{name}").st_uid != SERVICE]
    expect_equal(others, [], "what does not belong to the node's user")


def expect_works(cluster, keys):
    node = cluster.nodes[0]
    expect_equal(node.call("DBSIZE"), keys, "keys")
    reply = node.call("RAFT.SNAPSHOT", timeout=20.0)
    expect(isinstance(reply, list), f"RAFT.SNAPSHOT answered {reply!r}")


def root_beside_a_service(_):
    with Cluster(1, start=False) as cluster, Cluster(1, start=False) as copy:
        node = as_service(cluster, owner=0)  # the group lets it write
        cluster.start()
        fill(node, 100)
        done = subprocess.run([*as_user(STRANGER), node.program, "backup", "--dir", node.dir, "--to", "backup"],
                              cwd=cluster.folder, capture_output=True, text=True, timeout=60, check=False)
        expect_equal((done.returncode, "another user" in done.stderr), (STORAGE_FAILURE, True), done.stderr)
        backup = f"{cluster.folder}/of-root/backup"
        os.makedirs(os.path.dirname(backup), 0o700)
        command("backup", "--dir", node.dir, "--to", backup)
        expect_equal(os.stat(f"{backup}/CURRENT").st_uid, 0, "the owner of the backup")
        expect_all_of_service(node)
        expect_works(cluster, 100)

        expect_equal(node.stop(), 0, "exit code")
        command("inspect", node.dir)
        command("backup", "--dir", node.dir, "--to", backup + "-stopped")
        command("recover", "--dir", node.dir, "--unsafe-sole-survivor", "--accept-data-loss")
        expect_all_of_service(node)
        node.initial_cluster = ""
        cluster.start()
        expect_works(cluster, 100)

        as_service(copy)
        restore(backup, copy)
        expect_all_of_service(copy.nodes[0])
        copy.start()
        expect_works(copy, 100)


def snapshots_left_to_root(_):
    """As version 0.1.0's backup leaves it."""
    with Cluster(1, start=False) as cluster:
        os.mkdir(f"{as_service(cluster).dir}/snapshots", 0o755)
        cluster.start()
        expect_works(cluster, 0)


def unreadable_is_not_corrupt(_):
    with Cluster(1, start=False) as cluster:
        node = as_service(cluster)
        cluster.start()
        fill(node, 100)
        expect_equal(node.stop(), 0, "exit code")
        for folder, ending in (("data", ".sst"), ("data", "CURRENT"), ("log", ".log"), ("log", "KIWI-LOG")):
            path = f"{node.dir}/{folder}/" + max(name for name in os.listdir(f"{node.dir}/{folder}")
                                                 if name.endswith(ending))
            os.chmod(path, 0)
            done = subprocess.run([*as_user(SERVICE), node.program, "inspect", node.dir], capture_output=True,
                                  text=True, timeout=60, check=False)
            expect_equal((done.returncode, "UNREADABLE" in done.stdout), (STORAGE_FAILURE, True), done.stdout)
            expect_equal(node.start().process.wait(), STORAGE_FAILURE, f"exit code without {path}")
            os.chmod(path, 0o644)
        cluster.start()
        expect_works(cluster, 100)
        expect_equal(sorted(os.listdir(node.dir)), ["LOCK", "data", "log", "lost+found", "snapshots"], "names")


def mount_points(_):
    """One node has its data and its log on volumes of their own, another its snapshots."""
    with contextlib.ExitStack() as mounts, Cluster(3, start=False, extra=SHORT_LOG) as cluster:
        first, second = cluster.nodes[:2]
        mounts.callback(shutil.rmtree, cluster.folder, ignore_errors=True)
        volumes = [as_new_volume(mounts.enter_context(small_disk(node.dir, name, "2g")))
                   for node, name in ((first, "data"), (first, "log"), (second, "snapshots"))]
        survives_snapshots_and_corruption(cluster, [first, second])
        for volume in volumes:
            expect_volume_kept(volume)


def main(options):
    if os.getuid() != 0 or subprocess.run([*as_user(SERVICE), "true"], check=False).returncode != 0:
        raise Unavailable("running a node as another user needs root")
    os.environ.pop("KIWI_TEST_DIR", None)  # other users may not get there
    run_cases(options, [root_beside_a_service, snapshots_left_to_root, unreadable_is_not_corrupt])
    with Cluster(1, start=False) as probe, small_disk(probe.folder, "disk", "1m"):
        pass  # or it is unavailable
    run_cases(options, [mount_points])


if __name__ == "__main__":
    run(main)
