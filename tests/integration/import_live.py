"""`kiwi-node import --from` follows Debian's redis-server under writes, through crashes on every side."""
import time

from kiwi import redis_data, tls, web
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster
from kiwi.commands import NO_ANSWER, NOT_CONFIRMED, command
from kiwi.importer import PATIENCE_S, UNSUPPORTED, Importer, address_of, contents_of, url_of, writing
from kiwi.process import free_port
from kiwi.redis_reference import RedisReference

DISKLESS = ("--repl-diskless-sync", "yes", "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb")
FOLLOWING = "following from offset"


def syncs(connection):
    lines = connection.call("INFO", "stats").decode().split()
    return [line for line in lines if line.startswith(("sync_full", "sync_partial_ok"))]


def wait_replicated(connection):
    """The importer acknowledges only what has committed."""
    expect_equal(connection.call("WAIT", 1, int(PATIENCE_S * 500)), 1, "replicas that have the last write")


def under_writes_and_crashes(options):
    with RedisReference(*DISKLESS) as redis, Cluster(3, web.PATIENT) as cluster, redis.connect(PATIENCE_S) as source:
        redis_data.fill(source, options.seed)
        leader = cluster.wait_leader()
        with writing(redis) as more:
            importer = Importer(cluster, *url_of(redis), *address_of(leader)).wait_for(FOLLOWING)
            more()
            leader.kill9()
            more()
            source.call("CLIENT", "KILL", "TYPE", "replica")
            importer.wait_for(FOLLOWING, 2)
            more()
            importer.kill9()
            more()
            leader.start().wait_port()
            importer = Importer(cluster, *url_of(redis), *address_of(leader)).wait_for(FOLLOWING).wait_for(", lag ")
            more()
        importer.switch_over()
        expect_equal(syncs(source), ["sync_full:1", "sync_partial_ok:2"], "synchronizations")
        redis_data.expect_same(contents_of(cluster.wait_leader(), False), contents_of(redis, False), "at the end")
        expect_equal(len(set(map(repr, cluster.digests().values()))), 1, "different digests")
        # The application may have written since.
        command("import", *url_of(redis), *address_of(leader), exit_code=NOT_CONFIRMED)


def only_the_source_expires_keys(_options):
    """The commands arrive after the first expiry time, at a node that has restarted meanwhile."""
    with RedisReference(*DISKLESS) as redis, Cluster(1, web.PATIENT) as cluster, redis.connect(PATIENCE_S) as source:
        node = cluster.nodes[0]
        importer = Importer(cluster, *url_of(redis), *address_of(node)).wait_for(FOLLOWING)
        importer.suspend()
        # In one transaction the keys cannot expire at the source, however slow it is.
        redis_data.run_all(source, [["MULTI"], ["SET", "lock", "me", "PX", 200], ["RPUSH", "list", "a"],
                                    ["PEXPIRE", "list", 200], ["RPUSH", "list", "b"], ["PERSIST", "list"],
                                    ["PEXPIRE", "lock", 9000000], ["EXEC"], ["SET", "short", "v", "PX", 1]])
        time.sleep(0.3)
        importer.resume()
        eventually(PATIENCE_S, "the source removes a key", lambda: source.call("DBSIZE") == 2)
        source.call("SET", "last", 1)
        wait_replicated(source)
        node.call("SET", "held", "v", "PXAT", 1)
        expect_equal(node.stop(), 0, "the node's exit code")
        node.start().wait_port()
        expect_equal(cluster.wait_leader().call("GET", "held"), b"v", "a key whose time has passed")
        importer.switch_over()
        redis_data.expect_same(contents_of(node), contents_of(redis), "at the end")
        eventually(PATIENCE_S, "the expired key is removed", lambda: node.call("DBSIZE") == 3)


def stops_at_what_kiwi_cannot_run(_options):
    with RedisReference(*DISKLESS, "--databases", "17", "--proto-max-bulk-len", "512mb") as redis, \
            Cluster(1, web.PATIENT) as cluster, redis.connect(PATIENCE_S) as source:
        node = cluster.nodes[0]
        for commands, text in (([["SETRANGE", "wide", 40 << 20, "x"]], "SETRANGE wide failed"),
                               ([["SELECT", 16], ["SET", "far", 1], ["SELECT", 0]], '"SET" "far" after offset')):
            source.call("FLUSHALL")
            importer = Importer(cluster, *url_of(redis), *address_of(node), "--flush").wait_for(FOLLOWING)
            incr = [["INCR", "n"]]
            redis_data.run_all(source, [*incr * 37, ["MULTI"], *incr, *commands, ["EXEC"], *incr * 20])
            importer.expect_end(UNSUPPORTED, text)
            expect_equal(node.call("GET", "n"), b"37", "the commands before the transaction")


def a_source_that_forgets_or_dies(_options):
    with RedisReference(*DISKLESS) as redis, Cluster(1, web.PATIENT) as cluster, redis.connect(PATIENCE_S) as source:
        node = cluster.nodes[0]
        flags = [*url_of(redis), *address_of(node)]
        source.call("SET", "old", 1)
        Importer(cluster, *flags).wait_for(FOLLOWING).kill9()
        redis_data.run_all(source, [["CONFIG", "SET", "repl-backlog-size", 1], ["DEL", "old"],
                                    *[["SET", "new", "x" * 50000]] * 20])
        Importer(cluster, *flags).expect_end(NOT_CONFIRMED, "repl-backlog-size")
        importer = Importer(cluster, *flags, "--flush").wait_for(FOLLOWING)
        redis.process.kill9()
        expect_equal(importer.wait_for("retrying").terminate(PATIENCE_S), NO_ANSWER, importer.output())
        expect_equal(node.call("KEYS", "*"), [b"new"], "the keys")
        expect_equal(node.call("IMPORT", "STATUS")[5], 0, "the hold on expiry")


def from_disk_with_tls_and_a_user(options):
    port = free_port()
    with tls.temporary_pki() as pki, Cluster(1, web.PATIENT) as cluster, \
            RedisReference("--repl-diskless-sync", "no", "--tls-port", str(port), *pki.node.flags(),
                           "--tls-ca-cert-file", pki.clients_ca.cert) as redis, redis.connect(PATIENCE_S) as source:
        redis_data.fill(source, options.seed, large=600)
        source.call("ACL", "SETUSER", "mover", "on", ">p@ss", "+psync", "+replconf", "+info")
        files = ["--from-cacert", pki.peers_ca.cert, "--from-cert", pki.client.cert, "--from-key", pki.client.key]
        flags = ["--from", f"rediss://mover:p%40ss@127.0.0.1:{port}", *files]
        denied = command("import", "--from", f"rediss://mover:guess@127.0.0.1:{port}", *files, "--check",
                         exit_code=NO_ANSWER)
        expect("WRONGPASS" in denied and "guess" not in denied, denied)
        expect("can import" in command("import", *flags, "--check"), "--check")
        importer = Importer(cluster, *flags, *address_of(cluster.nodes[0])).wait_for(FOLLOWING)
        source.call("RESTORE", "copy", 9000000, source.call("DUMP", "hash:large"))
        importer.switch_over()
        redis_data.expect_same(contents_of(cluster.nodes[0]), contents_of(redis), "at the end")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [under_writes_and_crashes, only_the_source_expires_keys,
                                            stops_at_what_kiwi_cannot_run, a_source_that_forgets_or_dies,
                                            from_disk_with_tls_and_a_user]))
