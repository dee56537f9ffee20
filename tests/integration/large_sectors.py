"""On a disk with 4 KiB sectors, a torn write to the Raft log destroys no earlier write once feature level 3 is active.

The disks are loop devices, which need root. A power failure is played by killing the node and filling every sector
that its last write changed with garbage."""
import contextlib
import glob
import os
import shutil
import subprocess

from kiwi.check import Unavailable, eventually, expect_equal, run
from kiwi.cluster import Cluster
from kiwi.commands import TORN_WRITE, inspect

SECTOR = 4096
FLAGS = ["--disk-reserve", "16MiB"]


def tool(*command):
    try:
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()
    except FileNotFoundError as error:
        raise Unavailable(f"no {command[0]}") from error
    except subprocess.CalledProcessError as error:
        raise Unavailable(f"cannot make a disk: {error.stderr.strip()}") from error


@contextlib.contextmanager
def loop_disk(folder, sector):
    disk = os.path.join(folder, f"disk-{sector}")
    os.mkdir(disk)
    with open(disk + ".img", "wb") as image:
        image.truncate(256 << 20)
    with contextlib.ExitStack() as undo:
        device = tool("losetup", "--find", "--show", "--sector-size", str(sector), disk + ".img")
        undo.callback(subprocess.run, ["losetup", "--detach", device], check=False)
        tool("mkfs.ext4", "-q", "-b", str(SECTOR), device)
        tool("mount", device, disk)
        undo.callback(subprocess.run, ["umount", "-l", disk], check=False)
        yield disk


def segments(node):
    found = {}
    for path in glob.glob(os.path.join(node.dir, "log", "segment-*.log")):
        with open(path, "rb") as file:
            found[path] = file.read()
    return found


class Writer:
    def __init__(self, cluster):
        self.cluster, self.node, self.keys = cluster, cluster.nodes[0], []

    def start(self, *flags):
        self.node.extra = FLAGS + list(flags)
        self.cluster.start()
        if not flags:
            # The release has no levels, and is there to show that this test can fail.
            eventually(10.0, "activation", lambda: self.node.info().get("raft_feature_level") != "2")
        for key in self.keys:
            expect_equal(self.node.call("GET", key), b"kept", f"the acknowledged {key}")

    def write(self, count):
        for _ in range(count):
            self.keys.append(f"key-{len(self.keys):04}")
            expect_equal(self.node.call("SET", self.keys[-1], "kept"), "OK", "SET")

    def spacing(self):
        """The least distance between writes in the log."""
        self.write(4)
        newest = max(segments(self.node).items())[1]
        places = [newest.index(key.encode()) for key in self.keys[-3:]]
        return min(places[1] - places[0], places[2] - places[1])

    def tear_a_write(self):
        before = segments(self.node)
        self.node.call("SET", "torn", "1")
        self.node.kill9()
        for path, now in segments(self.node).items():
            old = before.get(path, b"").ljust(len(now), b"\0")
            with open(path, "r+b") as file:
                for at in range(0, len(now), SECTOR):
                    if now[at:at + SECTOR] != old[at:at + SECTOR]:
                        file.seek(at)
                        file.write(b"\xa5" * SECTOR)

    def move_to(self, disk):
        expect_equal(self.node.stop(), 0, "exit code")
        self.node.dir = shutil.move(self.node.dir, disk)


def main(_options):
    with Cluster(1, start=False) as cluster, loop_disk(cluster.folder, SECTOR) as large, \
            loop_disk(cluster.folder, 512) as small:
        writer, node = Writer(cluster), cluster.nodes[0]
        node.dir = os.path.join(large, "new")
        for count in (3, 4):
            writer.start()
            writer.write(count)
            writer.tear_a_write()
        writer.start()
        writer.tear_a_write()
        expect_equal(inspect(node.dir, exit_code=TORN_WRITE)["log"]["format"], 6, "format of a new cluster")

        writer = Writer(cluster)
        node.dir = os.path.join(large, "upgraded")
        writer.start("--max-feature-level", "2")
        expect_equal(writer.spacing(), 512, "bytes per write before activation")
        node.stop()
        expect_equal(inspect(node.dir)["log"]["format"], 5, "format before activation")
        writer.start()
        expect_equal(writer.spacing(), SECTOR, "bytes per write after activation")

        writer.move_to(small)
        writer.start()
        expect_equal(writer.spacing(), 512, "bytes per write on small sectors")
        writer.move_to(large)
        writer.start()
        writer.write(2)
        writer.tear_a_write()
        writer.start()
        node.stop()
        expect_equal(inspect(node.dir)["verdict"], "whole", "a log of both formats and sector sizes")


if __name__ == "__main__":
    run(main)
