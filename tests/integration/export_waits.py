"""Exports that take long to go wrong: a snapshot is installed, the majority is lost, the client stalls."""
import time

from export_rdb import (PATIENT, WAIT_S, SlowClient, expect_consistent_under_writes, export, export_flags, fill_large,
                        loaded, wait_for_exporters)
from kiwi import snapshots
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster
from kiwi.commands import NO_ANSWER, command
from kiwi.tls import logged


def purge_applied(leader):
    """Asks no other node, since one is paused."""
    index = leader.applied()

    def purged():
        snapshots.fill(leader, 200, "filler")
        return int(leader.info()["raft_log_purged_index"]) > index
    eventually(WAIT_S, f"the log is purged beyond {index}", purged)


def followers_that_redirect_export(_options):
    flags = ["--follower-mode", "redirect", *snapshots.SHORT_LOG, "--election-timeout-ms", "2000"]
    with Cluster(3, [*flags, "--request-timeout-ms", "5000"]) as cluster:
        expect_consistent_under_writes(cluster)
        leader = cluster.wait_leader()
        follower, other = cluster.followers(leader)
        fill_large(leader, 10)
        slow = SlowClient(follower)
        follower.pause()
        fill_large(leader, 16)  # more than is on its way to the follower
        purge_applied(leader)
        follower.resume()
        eventually(WAIT_S, "a snapshot is installed", lambda: logged(follower, "event=snapshot_installed"))
        expect(slow.rest() is None and logged(follower, "replaced by a snapshot"), "an export across an install")
        with loaded(eventually(WAIT_S, "the next export", lambda: export(follower))) as redis:
            expect_equal(redis.call("LLEN", "large"), 28 * 1024, "the installed state")
        for node in (leader, other):
            node.kill9()
        command(*export_flags(follower, follower.dir + ".rdb"), exit_code=NO_ANSWER)


def a_stalled_client_is_closed(_options):
    with Cluster(1, PATIENT) as cluster:
        node = cluster.nodes[0]
        fill_large(node, 16)
        stalled, since = SlowClient(node), time.monotonic()
        wait_for_exporters(node, 0, 180.0)
        expect(time.monotonic() - since > 55 and stalled.rest() is None, "it has a minute, and gets no mark")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [followers_that_redirect_export, a_stalled_client_is_closed]))
