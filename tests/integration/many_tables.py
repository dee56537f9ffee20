"""More SST files than the limit of 1,024 open files: the node, a snapshot for a new member, and every subcommand.
With a higher limit the node keeps them open.

    --tables N
"""
import ctypes
import ctypes.util
import glob
import os
import resource
import shutil

from kiwi.check import eventually, expect, expect_equal, run
from kiwi.cluster import Cluster
from kiwi.commands import command, facts
from kiwi.members import fresh_node, join
from kiwi.snapshots import expect_same_data, fill, restore

LIMIT = 1024
VALUE = 600


def split_into_tiny_tables(folder):
    """Compacts a data database, through RocksDB's C interface, into one SST file for every two keys or fewer."""
    library = ctypes.CDLL(ctypes.util.find_library("rocksdb"))

    def call(name, *arguments):
        function = getattr(library, "rocksdb_" + name)
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    options, table = call("options_create"), call("block_based_options_create")
    compaction = call("compactoptions_create")
    call("block_based_options_set_block_size", table, ctypes.c_size_t(VALUE // 2))
    call("options_set_block_based_table_factory", options, table)
    call("options_set_target_file_size_base", options, ctypes.c_uint64(1))
    call("options_set_max_compaction_bytes", options, ctypes.c_uint64(1 << 40))
    call("options_set_level_compaction_dynamic_level_bytes", options, 1)
    call("options_set_max_open_files", options, 100)
    call("compactoptions_set_bottommost_level_compaction", compaction, 2)  # kForce
    error = ctypes.c_char_p()
    database = call("open", options, folder.encode(), ctypes.byref(error))
    expect(database, f"RocksDB cannot open {folder}: {error.value!r}")
    call("compact_range_opt", database, compaction, None, ctypes.c_size_t(0), None, ctypes.c_size_t(0))
    call("close", database)


def tables_in(folder):
    return len(glob.glob(f"{folder}/*.sst"))


def read_all(node, keys):
    with node.connect(120.0) as connection:
        values = connection.call("MGET", *(f"k{i}" for i in range(keys)), timeout=120.0)
    expect_equal(values, [b"%d:" % i + b"x" * VALUE for i in range(keys)], "values")


def open_tables(node):
    folder = f"/proc/{node.process.pid}/fd"
    return sum(os.path.realpath(f"{folder}/{name}").endswith(".sst") for name in os.listdir(folder))


def main(options):
    # Each file is synced several times over, which is not what is tested.
    if os.path.isdir("/dev/shm") and shutil.disk_usage("/dev/shm").free > 2 << 30:
        os.environ["KIWI_TEST_DIR"] = "/dev/shm"
    tables, keys = options.tables, 2 * options.tables
    with Cluster(1, extra=("--max-clients", "300")) as first, Cluster(1, start=False) as cluster:
        node = first.nodes[0]
        fill(node, keys, size=VALUE)
        expect_equal(node.stop(), 0, "exit code")
        split_into_tiny_tables(f"{node.dir}/data")
        expect(tables_in(f"{node.dir}/data") >= tables, f"only {tables_in(f'{node.dir}/data')} tables")

        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(LIMIT, hard), hard))
        first.start()
        read_all(node, keys)
        wanted = min(tables, hard - 600)
        expect(open_tables(node) >= wanted, f"{open_tables(node)} tables stay open with a hard limit of {hard}")
        expect_equal(node.stop(), 0, "exit code")

        resource.setrlimit(resource.RLIMIT_NOFILE, (min(LIMIT, hard),) * 2)
        digest = facts(command("inspect", node.dir))["digest"].split(",")[0]
        made = facts(command("backup", "--dir", node.dir, "--to", f"{first.folder}/stopped"))
        expect_equal(made["digest"].split(",")[0], digest, "digest of the stopped node's backup")
        command("recover", "--dir", node.dir, "--unsafe-sole-survivor", "--accept-data-loss")
        node.initial_cluster = ""
        first.start()
        clients = [node.connect() for _ in range(290)]
        expect(all(client.call("PING") == "PONG" for client in clients), "PING")
        read_all(node, keys)
        command("backup", "--dir", node.dir, "--to", f"{first.folder}/running")
        for client in clients:
            client.close()
        expect_equal(node.stop(), 0, "exit code")

        restore(f"{first.folder}/running", cluster)
        cluster.start()
        new = fresh_node(cluster)
        join(cluster, new)
        eventually(120.0, "the new node installs a snapshot", lambda: int(new.info()["raft_snapshots_installed"]) > 0)
        expect(tables_in(f"{new.dir}/data") >= tables, f"the snapshot has {tables_in(f'{new.dir}/data')} tables")
        expect_same_data(cluster)


if __name__ == "__main__":
    run(main, tables=(1200, 1200))
