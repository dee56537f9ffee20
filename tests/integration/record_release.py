"""Writes tests/releases/COMMIT/: a data directory and a backup made by that release's kiwi-node, and its examples.
Not a test; run it once for each release:

    KIWI_NODE="$(scripts/build_release.sh COMMIT)" tests/integration/record_release.py COMMIT
"""
import os
import subprocess
import sys
import tarfile

from kiwi import releases
from kiwi.check import expect_equal
from kiwi.cluster import Cluster
from kiwi.commands import command


def pack(folder, name, into):
    def anonymous(member):
        member.uid = member.gid = 0
        member.uname = member.gname = ""
        # RocksDB's info log names the folders of the host.
        return None if os.path.basename(member.name).startswith("LOG") else member
    with tarfile.open(os.path.join(into, name + ".tar.gz"), "w:gz") as archive:
        archive.add(folder, name, filter=anonymous)


def main(commit):
    into = os.path.join(releases.FOLDER, commit)
    os.makedirs(into, exist_ok=True)
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        node.redis_port, node.raft_port = releases.REDIS_PORT, releases.RAFT_PORT
        node.initial_cluster = f"1={node.address}"
        cluster.start()
        for key, (value, expiry) in releases.flushed_keys().items():
            expect_equal(node.call("SET", key, value, *(("PXAT", expiry) if expiry > 0 else ())), "OK", "SET")
        expect_equal(node.stop(), 0, "exit code")
        cluster.start()
        backup = os.path.join(cluster.folder, "backup")
        command("backup", "--dir", node.dir, "--to", backup)
        for logged, _, _ in releases.LOGGED:
            node.call(*logged)
        expect_equal(releases.keys_of(node), releases.directory_keys(), "keys")
        node.kill9()
        pack(node.dir, "node", into)
        pack(backup, "backup", into)
    subprocess.run(["git", "archive", "-o", os.path.join(into, "examples.tar.gz"), commit, "examples/*.cpp"],
                   cwd=os.path.join(releases.FOLDER, "..", ".."), check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
