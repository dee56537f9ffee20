"""`kiwi-node import` from Redis 8 and Valkey 9, from a file and live. micromamba gets them from conda-forge, unless
KIWI_REDIS_8 and KIWI_VALKEY_9 name the programs."""
import os
import shutil
import subprocess
import tempfile

from kiwi import redis_data, web
from kiwi.check import Unavailable, expect, run
from kiwi.cluster import Cluster
from kiwi.commands import command
from kiwi.importer import PATIENCE_S, UNSUPPORTED, Importer, address_of, contents_of, saved, url_of, writing
from kiwi.redis_reference import RedisReference

SERVERS = {"KIWI_REDIS_8": ("redis-server", 8), "KIWI_VALKEY_9": ("valkey-server", 9)}


def installed(folder, name, version):
    if shutil.which("micromamba") is None:
        raise Unavailable("micromamba is not installed")
    prefix = os.path.join(folder, name)
    done = subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "-c", "conda-forge", f"{name}={version}"],
                          capture_output=True, text=True, timeout=400, check=False)
    if done.returncode != 0:
        raise Unavailable(f"{name} {version}: {done.stderr}")
    return os.path.join(prefix, "bin", name)


def check(program, seed):
    with RedisReference("--repl-diskless-sync-delay", "0", program=program) as redis, \
            Cluster(1, web.PATIENT) as cluster, redis.connect(PATIENCE_S) as source:
        node = cluster.nodes[0]
        redis_data.fill(source, seed)
        command("import", "--rdb", saved(redis), *address_of(node))
        redis_data.expect_same(contents_of(node), contents_of(redis), f"from a file of {program}")

        with writing(redis) as more:
            importer = Importer(cluster, *url_of(redis), *address_of(node), "--flush").wait_for("following")
            more()
            more()
        redis_data.run_all(source, [["RESTORE", "copy", 0, source.call("DUMP", "stream:large")],
                                    ["HSETEX", "new", "FIELDS", 2, "a", 1, "b", 2],
                                    ["HGETDEL", "new", "FIELDS", 1, "a"], ["MSETEX", 2, "a", 1, "b", 2, "EX", 9000],
                                    ["SET", "a", 3, "IFEQ", 1]])
        importer.switch_over()
        redis_data.expect_same(contents_of(node, False), contents_of(redis, False), f"live from {program}")

        importer = Importer(cluster, *url_of(redis), *address_of(node), "--flush").wait_for("following")
        source.call("HEXPIRE", "new", 9000, "FIELDS", 1, "b")
        importer.expect_end(UNSUPPORTED, "HPEXPIREAT new failed")
        for how in (["--rdb", saved(redis)], url_of(redis)):
            output = command("import", *how, "--check", exit_code=UNSUPPORTED)
            expect('key "new"' in output and "fields of this hash have expiry times" in output, output)


def main(options):
    with tempfile.TemporaryDirectory() as folder:
        for variable, (name, version) in SERVERS.items():
            check(os.environ.get(variable) or installed(folder, name, version), options.seed)


if __name__ == "__main__":
    run(main)
