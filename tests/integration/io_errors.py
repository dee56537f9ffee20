"""An I/O error is not corruption, and the only copy of the data stays where it is even when it is corrupt."""
import glob
import os
import resource
import subprocess

from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.client import ConnectionLost
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import BAD_DIRECTORY, DAMAGED, STORAGE_FAILURE, command, flip, inspect
from kiwi.members import on_leader
from kiwi.process import free_port
from kiwi.snapshots import SHORT_LOG, fill, purge_beyond


def marks_of_corruption(node):
    return glob.glob(f"{node.dir}/data.damaged-*") + glob.glob(f"{node.dir}/data/KIWI-DAMAGED")


def leave_descriptors(pid, spare):
    """Lowers the soft limit of a running process so that it can open `spare` more files."""
    used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
    free = [number for number in range(len(used) + spare + 1) if number not in used]
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (free[spare], resource.prlimit(pid, resource.RLIMIT_NOFILE)[1]))


def snapshot_fails(node, spare):
    limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
    with node.connect(20.0) as connection:
        expect_equal(connection.call("SET", f"spare{spare}", "v"), "OK", "SET")
        leave_descriptors(node.process.pid, spare)
        try:
            return isinstance(connection.call("RAFT.SNAPSHOT", timeout=20.0), resp.Error)
        except ConnectionLost:
            return True
        finally:
            resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)


def snapshot_without_descriptors(_):
    """With each number of spare descriptors a snapshot fails at another step. The same process serves on."""
    failures = 0
    for spare in range(6):
        with Cluster(1) as cluster:
            node = cluster.nodes[0]
            for number in range(3):
                fill(node, 50, f"k{number}-")
                node.call("RAFT.SNAPSHOT", timeout=20.0)
            expect_equal(node.stop(), 0, "exit code")
            cluster.start()  # it has to hash all tables again
            failures += snapshot_fails(node, spare)
            eventually(30.0, f"a snapshot after the one with {spare} spare descriptors",
                       lambda n=node: isinstance(n.call("RAFT.SNAPSHOT", timeout=20.0), list))
            expect_equal((marks_of_corruption(node), node.info()["raft_data_damaged"]), ([], "0"),
                         f"signs of corruption with {spare} spare descriptors")
            expect_equal(cluster.wait_leader().call("DBSIZE"), 151, "keys")
    expect(failures > 0, "no snapshot ever failed")


def tools_without_descriptors(_):
    """Whatever cannot be opened, nobody calls a healthy directory corrupt."""
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        for number in range(4):
            fill(node, 50, f"k{number}-")
            node.call("RAFT.SNAPSHOT", timeout=20.0)
        expect_equal(node.stop(), 0, "exit code")
        for name in ("inspect", "backup"):
            codes = set()
            for limit in range(4, 24):
                backup = f"{cluster.folder}/backup-{limit}"
                arguments = [node.dir] if name == "inspect" else ["--dir", node.dir, "--to", backup]
                done = subprocess.run(["prlimit", f"--nofile={limit}", kiwi_node(), name, *arguments],
                                      stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
                expect(done.returncode in (0, STORAGE_FAILURE),
                       f"{name} with {limit} descriptors: exit code {done.returncode}\n{done.stdout}{done.stderr}")
                codes.add(done.returncode)
                if done.returncode == 0:
                    break
            expect_equal(codes, {0, STORAGE_FAILURE}, f"exit codes of {name}")


def only_copy_stays(_, learner=False):
    with Cluster(1, extra=SHORT_LOG) as cluster:
        node = cluster.nodes[0]
        fill(node, 500)
        if learner:
            on_leader(cluster, "RAFT.NODE", "ADD", "2", f"127.0.0.1:{free_port()}@{free_port()}", "LEARNER")
        purge_beyond(cluster, 500)
        expect_equal(node.stop(), 0, "exit code")
        manifest = glob.glob(f"{node.dir}/data/MANIFEST-*")[0]
        flip(manifest, 20)
        node.start()
        expect_equal(node.process.wait(10.0), BAD_DIRECTORY, "exit code on corrupt data")
        expect("only copy" in node.log_tail(), node.log_tail())
        expect_equal(glob.glob(f"{node.dir}/data.damaged-*"), [], "quarantined")
        expect("only copy" in command("inspect", node.dir, exit_code=DAMAGED), "inspect says what a start does")
        flip(manifest, 20)
        expect_equal(inspect(node.dir)["verdict"], "whole", "verdict with the bit put back")
        cluster.start()
        expect_equal(node.call("GET", "k499"), b"499:" + b"x" * 100, "a value")


def only_copy_stays_beside_a_learner(options):
    """A learner never leads, so it could send no snapshot."""
    only_copy_stays(options, learner=True)


def main(options):
    run_cases(options, [snapshot_without_descriptors, tools_without_descriptors, only_copy_stays,
                        only_copy_stays_beside_a_learner])


if __name__ == "__main__":
    run(main)
