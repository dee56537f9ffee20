"""kiwi-node export and redis-cli --rdb: Redis loads one consistent state, whatever happens meanwhile."""
import concurrent.futures
import contextlib
import os
import random
import shutil
import socket
import subprocess
import threading

from kiwi import redis_data, resp
from kiwi.check import Unavailable, eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import BAD_USAGE, NO_ANSWER, STORAGE_FAILURE, command
from kiwi.redis_data import contents, expect_same, run_all
from kiwi.redis_reference import RedisReference
from kiwi.tls import temporary_pki

PATIENT = ["--election-timeout-ms", "2000", "--request-timeout-ms", "20000"]
WAIT_S = 60.0
MIB = 1 << 20
REPLCONF = ["REPLCONF", "capa", "eof", "rdb-only", 1]


def tool(name, *args):
    if shutil.which(name) is None:
        raise Unavailable(f"{name} is not installed")
    return subprocess.run([name, *map(str, args)], capture_output=True, text=True, timeout=WAIT_S, check=False)


def export_flags(node, path):
    return ["export", "--address", f"127.0.0.1:{node.redis_port}", "--rdb", path]


def export(node, *flags):
    path = node.dir + ".rdb"
    command(*export_flags(node, path), *flags)
    return path


@contextlib.contextmanager
def loaded(path):
    """A connection to a Redis that has started from this file."""
    checked = tool("redis-check-rdb", path)
    expect(checked.returncode == 0 and "Checksum OK" in checked.stdout, checked.stdout)
    reference = RedisReference("--sanitize-dump-payload", "yes")
    shutil.copy(path, os.path.join(reference.folder, "dump.rdb"))
    with reference, reference.connect(WAIT_S) as redis:
        yield redis


def contents_of(path):
    with loaded(path) as redis:
        return contents(redis)


def expect_error(reply, text):
    expect(isinstance(reply, resp.Error) and text in reply, f"wanted an error with {text!r}, got {reply!r}")


def exporters(node):
    names = []
    for task in os.listdir(f"/proc/{node.process.pid}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{node.process.pid}/task/{task}/comm", encoding="ascii") as comm:
            names.append(comm.read())
    return names.count("kiwi.export\n")


def wait_for_exporters(node, count, seconds=WAIT_S):
    eventually(seconds, f"{count} exports run", lambda: exporters(node) == count)


class SlowClient:
    """Has read the first line of the reply to SYNC, and reads no more until it is told."""

    def __init__(self, node, *before):
        self.connection = node.connect(WAIT_S)
        self.connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
        self.connection.send_raw(b"".join(resp.encode(*each) for each in [*before, REPLCONF, ["SYNC"]]))
        self.input = self.connection.socket.makefile("rb")
        for each in [*before, REPLCONF]:
            expect_equal(self.input.readline(), b"+OK\r\n", each[0])
        head = self.input.readline()
        expect(head.startswith(b"$EOF:") and len(head) == 47, f"the reply to SYNC: {head!r}")
        self.mark = head[5:45]

    def rest(self):
        """The file; None if the connection ends without the mark."""
        data = b""
        with contextlib.suppress(ConnectionResetError):
            data = self.input.read()
        self.close()
        return data[:-len(self.mark)] if data.endswith(self.mark) else None

    def close(self):
        self.input.close()
        self.connection.close()


def fill_large(node, mebibytes):
    """More than the buffers of a connection hold, in one list."""
    with node.connect(WAIT_S) as kiwi:
        for _ in range(mebibytes):
            run_all(kiwi, [["RPUSH", "large", *[b"e" * 1024] * 1024]])


def every_type_arrives(options):
    rng = random.Random(options.seed)
    with Cluster(1, PATIENT) as cluster, cluster.nodes[0].connect(WAIT_S) as kiwi:
        node = cluster.nodes[0]
        expect_equal(contents_of(export(node)), {}, "an empty node")
        redis_data.fill(kiwi, options.seed, large=600)
        run_all(kiwi, [["SETRANGE", "sparse", 700_000, "x"], ["SETRANGE", "sparse", 3999, "ab\0\0"],
                       ["SETBIT", "zeros", 8 * 4000 - 1, 0], ["SWAPDB", 1, 7], ["SCRIPT", "LOAD", "return 1"],
                       ["ACL", "SETUSER", "somebody", "on"], ["SET", "expired", "v", "PX", 1],
                       *(["XADD", "wide", "*", "f", rng.randbytes(100_000)] for _ in range(10)),
                       *(["SET", f"many:{number}", number] for number in range(6000))])
        eventually(WAIT_S, "the key expires", lambda: kiwi.call("EXISTS", "expired") == 0)
        wanted = contents(kiwi)
        path = export(node)
        expect_same(contents_of(path), wanted, "kiwi-node export")
        with open(path, "rb") as file:
            expect(b"expired" not in file.read(), "the file has the expired key")
        with open(path, "wb") as file:
            subprocess.run([kiwi_node(), *export_flags(node, "-")], stdout=file, timeout=WAIT_S, check=True)
        expect_same(contents_of(path), wanted, "kiwi-node export to standard output")
        libraries = {name: code for name, code in wanted.items() if name[0] == "library"}
        for flag, part in (("--rdb", wanted), ("--functions-rdb", libraries)):
            done = tool("redis-cli", "-p", node.redis_port, flag, path)
            expect(done.returncode == 0 and "error" not in done.stderr, done.stderr)
            expect_same(contents_of(path), part, f"redis-cli {flag}")


def round_trip(options):
    """From Redis to Kiwi and back."""
    with RedisReference() as reference, reference.connect(WAIT_S) as redis, Cluster(1, PATIENT) as cluster:
        node = cluster.nodes[0]
        redis_data.fill(redis, options.seed, large=600)
        run_all(redis, [["SAVE"]])
        saved = os.path.join(reference.folder, "dump.rdb")
        command("import", "--address", f"127.0.0.1:{node.redis_port}", "--rdb", saved)
        expect_same(contents_of(export(node)), contents(redis), "after the round trip")


def refusals(_options):
    with Cluster(1, PATIENT) as cluster, cluster.nodes[0].connect(WAIT_S) as kiwi:
        node = cluster.nodes[0]
        with RedisReference() as reference, reference.connect(WAIT_S) as redis:
            run_all(redis, [["SET", "own", "data"], ["REPLICAOF", "127.0.0.1", node.redis_port]])
            told = "MASTER aborted replication with an error: ERR Kiwi has no Redis replicas"
            eventually(WAIT_S, "the replica is told", lambda: told in reference.process.log_tail(100))
            expect_equal(redis.call("GET", "own"), b"data", "what the replica had")
        for call, error in ((["SYNC"], "no Redis replicas"), (["REPLCONF", "capa"], "syntax error"),
                            (["REPLCONF", "rdb-only", 2], "out of range"), (["REPLCONF", "ack", 0], "Unrecognized"),
                            (["REPLCONF", "rdb-only", 1, "rdb-filter-only", "keys"], "Unrecognized"),
                            (["SYNC"], "no Redis replicas")):
            expect_error(kiwi.call(*call), error)
        expect_error(kiwi.pipeline([["REPLCONF", "rdb-only", 1], ["SYNC"]])[1], "capa eof")
        expect_error(kiwi.pipeline([REPLCONF, ["MULTI"], ["SYNC"], ["DISCARD"]])[2], "not allowed inside a transaction")
        expect_error(kiwi.call("EVAL", "return redis.call('SYNC')", 0), "not allowed from script")
        run_all(kiwi, [["ACL", "SETUSER", "app", "on", ">secret", "~*", "+@all", "-@dangerous", "+replconf"],
                       ["ACL", "SETUSER", "copier", "on", ">secret", "+replconf", "+sync"]])
        expect("NOPERM" in command(*export_flags(node, node.dir + ".rdb"), "--user", "app", "--pass", "secret",
                                   exit_code=NO_ANSWER), "a user without SYNC")
        export(node, "--user", "copier", "--pass", "secret")
        expect_error(kiwi.pipeline([["MONITOR"], ["SYNC"]])[1], "receives messages")
        command(*export_flags(node, cluster.folder), exit_code=BAD_USAGE)
        command(*export_flags(node, os.path.join(cluster.folder, "missing", "a.rdb")), exit_code=STORAGE_FAILURE)


def slow_clients_keep_their_state(_options):
    with Cluster(1, PATIENT) as cluster, cluster.nodes[0].connect(WAIT_S) as kiwi:
        node = cluster.nodes[0]
        fill_large(node, 16)
        run_all(kiwi, [["SELECT", 9], ["HSET", "last", "f", "old"], ["ACL", "SETUSER", "brief", "on", ">p", "+@all"]])
        slow, vanishing = SlowClient(node, ["SET", "pipelined", "before"]), SlowClient(node)
        expect(slow.mark != vanishing.mark, "each export has its own mark")
        expect("TRYAGAIN" in command(*export_flags(node, node.dir + ".rdb"), exit_code=NO_ANSWER), "a third export")
        vanishing.close()
        wait_for_exporters(node, 1)
        deleted = SlowClient(node, ["AUTH", "brief", "p"])
        run_all(kiwi, [["ACL", "DELUSER", "brief"], ["FLUSHALL"], ["HSET", "last", "f", "new"], ["RAFT.SNAPSHOT"]])
        wait_for_exporters(node, 1)
        expect(deleted.rest() is None, "a deleted user got the whole file")
        with open(node.dir + ".rdb", "wb") as file:
            file.write(slow.rest())
        with loaded(node.dir + ".rdb") as redis:
            found = redis.pipeline([["LLEN", "large"], ["GET", "pipelined"], ["SELECT", 9], ["HGET", "last", "f"]])
            expect_equal(found, [16 * 1024, b"before", "OK", b"old"], "the state as of SYNC")
        wait_for_exporters(node, 0)


def interruptions_leave_the_old_file(_options):
    with Cluster(1, PATIENT) as cluster:
        node = cluster.nodes[0]
        path = os.path.join(cluster.folder, "out", "dump.rdb")
        os.mkdir(os.path.dirname(path))
        command(*export_flags(node, path))
        os.chmod(path, 0o600)
        command(*export_flags(node, path))
        old = os.stat(path)
        expect_equal(old.st_mode & 0o777, 0o600, "the permissions of a replaced file")
        fill_large(node, 16)

        node.pause()
        with subprocess.Popen([kiwi_node(), *export_flags(node, path)]) as waiting:
            eventually(WAIT_S, "it has connected", lambda: any("socket" in os.readlink(f"/proc/{waiting.pid}/fd/{fd}")
                       for fd in os.listdir(f"/proc/{waiting.pid}/fd") if int(fd) > 2))
            waiting.terminate()
        node.resume()
        full = subprocess.run(["prlimit", f"--fsize={MIB}", kiwi_node(), *export_flags(node, path)], timeout=WAIT_S,
                              capture_output=True, check=False)
        expect_equal(full.returncode, STORAGE_FAILURE, f"a file that cannot grow: {full.stderr}")
        expect_equal((os.listdir(os.path.dirname(path)), os.stat(path)), (["dump.rdb"], old), "what is left")

        wait_for_exporters(node, 0)
        with subprocess.Popen([kiwi_node(), *export_flags(node, "-")], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as blocked:
            begin = os.read(blocked.stdout.fileno(), 9)
            expect_equal(node.stop(WAIT_S), 0, "the exit code of a node that was exporting")
            rest, errors = blocked.communicate(timeout=WAIT_S)
        expect(blocked.returncode == NO_ANSWER and b"broke off" in errors, f"{blocked.returncode}: {errors}")
        with open(path, "wb") as file:
            file.write(begin + rest)
        expect(tool("redis-check-rdb", path).returncode != 0, "half a file passes for a whole one")


def memory_is_bounded(_options):
    with Cluster(1, PATIENT) as cluster, cluster.nodes[0].connect(WAIT_S) as kiwi:
        node = cluster.nodes[0]
        fill_large(node, 48)
        run_all(kiwi, [["SETRANGE", "string", 31 * MIB, "x"],
                       *(["XADD", "stream", "*", "f", b"v" * MIB] for _ in range(32)), ["RAFT.SNAPSHOT"]])
        with open(f"/proc/{node.process.pid}/clear_refs", "w", encoding="ascii") as peak:
            peak.write("5")
        before = node.process.resident_bytes()
        slow = SlowClient(node)
        size = os.path.getsize(export(node))
        expect(size > 111 * MIB and len(slow.rest()) >= size - 8, f"a file of {size} bytes")
        grown = node.process.peak_resident_bytes() - before
        print(f"          two exports of {size // MIB} MiB took {grown / MIB:.1f} MiB")
        expect(grown < 24 * MIB, f"the node grew by {grown} bytes")


def transfer(node, done, acknowledged):
    """Each transaction adds one to a string, a hash and a list, in two databases."""
    with node.connect(WAIT_S) as kiwi:
        while not done.is_set():
            acknowledged[0] = run_all(kiwi, [["MULTI"], ["SELECT", 0], ["INCR", "count"],
                                             ["HINCRBY", "hash", "count", 1], ["SELECT", 15],
                                             ["RPUSH", "list", "x" * 500], ["EXEC"]])[-1][1]


def expect_consistent_under_writes(cluster, *flags):
    leader = cluster.wait_leader()
    fill_large(leader, 2)
    done, acknowledged = threading.Event(), [0]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(transfer, leader, done, acknowledged)
        try:
            for node in cluster.nodes:
                least = eventually(WAIT_S, "a write", lambda: acknowledged[0])
                with loaded(export(node, *flags)) as redis:
                    count, field, _, length = redis.pipeline([["GET", "count"], ["HGET", "hash", "count"],
                                                              ["SELECT", 15], ["LLEN", "list"]])
                expect(least <= int(count) == int(field) == length,
                       f"node {node.id}: {least}, {count}, {field}, {length}")
        finally:
            done.set()
        writer.result()


def any_node_exports_over_tls(_options):
    with temporary_pki() as pki, pki.cluster(3, *PATIENT, "--follower-mode", "forward", password="secret") as cluster:
        expect_consistent_under_writes(cluster, *pki.client_flags(), "--pass", "secret")
        node = cluster.nodes[0]
        done = tool("redis-cli", "-p", node.redis_port, *pki.client_flags(), "-a", "secret", "--rdb", node.dir + ".rdb")
        expect_equal(done.returncode, 0, f"redis-cli over TLS: {done.stderr}")
        expect_equal(tool("redis-check-rdb", node.dir + ".rdb").returncode, 0, "its file")


def main(options):
    run_cases(options, [every_type_arrives, round_trip, refusals, slow_clients_keep_their_state,
                        interruptions_leave_the_old_file, memory_is_bounded, any_node_exports_over_tls])


if __name__ == "__main__":
    run(main)
