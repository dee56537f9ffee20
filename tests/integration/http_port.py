"""The HTTP port: true metrics, health, what a follower knows of the members, bad clients, and profiles."""
import contextlib
import os
import re
import socket
import subprocess
from concurrent import futures

from kiwi import web
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Node, kiwi_node
from kiwi.commands import command
from kiwi.snapshots import fill

PROFILE = "/debug/pprof/profile"


def metrics_are_true(_):
    with web.cluster_with_http(1) as cluster:
        node = cluster.nodes[0]
        fill(node, 40)
        with node.connect(30.0) as connection:
            connection.pipeline([("GET", "k1"), ("GET", "none"), ("LPUSH", "k1", "x"), ("GET",), ('no"such\n',)])
            connection.call("EVAL", "return redis.error_reply('NOsuch key')", "0")
            connection.call("RAFT.SNAPSHOT")
            series = web.wait_metrics(node, {
                'kiwi_commands_total{command="set"}': 40, 'kiwi_command_duration_seconds_count{command="set"}': 40,
                'kiwi_commands_total{command="get"}': 2, 'kiwi_commands_rejected_total{command="get"}': 1,
                'kiwi_commands_failed_total{command="lpush"}': 1, 'kiwi_error_replies_total{prefix="WRONGTYPE"}': 1,
                "kiwi_keys": 40, "kiwi_clients_connected": 1, "kiwi_snapshots_built_total": 1,
                'kiwi_raft_role{role="leader"}': 1, "kiwi_raft_leader_id": 1, "kiwi_raft_leader_changes_total": 1,
                "kiwi_raft_applied_index": node.applied(), "kiwi_rocksdb_write_stalled": 0})
        expect(not [name for name in series if "such" in name], "a client made up a label")
        expect(series["kiwi_rocksdb_flushes_total"] >= 1, "the snapshot's flush is not counted")
        info = node.info()
        synced_s = int(info["raft_log_fsyncs"]) * int(info["raft_log_fsync_avg_us"]) / 1e6
        estimate_s = series['kiwi_stage_duration_seconds_sum{stage="sync"}']
        expect(0 < estimate_s < 1.2 * synced_s, f"{estimate_s} s of syncs in the metrics, {synced_s} s in INFO")
        for number in range(6):
            node.call("SET", "k1", str(number), timeout=30.0)
            node.call("RAFT.SNAPSHOT", timeout=30.0)
        written = "kiwi_rocksdb_compaction_written_bytes_total"
        eventually(60.0, "a compaction is counted", lambda: web.series_of(web.text(node, "/metrics"))[written] > 0)


def members_seen_by(node):
    status = web.console_status(node)
    return status["reported"], {member["id"]: member["health"] for member in status["members"]}


def health_follows_the_cluster(_):
    with web.cluster_with_http(3) as cluster:
        leader = cluster.wait_leader()
        watcher, frozen = cluster.followers(leader)
        web.wait_state(watcher, "ready")
        frozen.pause()  # its connections stay up, so only the leader can tell
        wanted = (True, {leader.id: "healthy", watcher.id: "healthy", frozen.id: "missing"})
        eventually(60.0, "a follower knows who is missing", lambda: members_seen_by(watcher) == wanted)
        web.wait_metrics(leader, {f'kiwi_raft_member_missing{{member="{frozen.id}"}}': 1,
                                  f'kiwi_raft_member_missing{{member="{watcher.id}"}}': 0,
                                  f'kiwi_raft_member_lag_entries{{member="{watcher.id}"}}': 0})
        expect("kiwi_raft_member_" not in web.text(watcher, "/metrics"), "a follower repeats the leader's series")
        leader.kill9()
        web.wait_state(watcher, "no_leader")
        expect_equal(web.probe(watcher, "/healthz"), (200, "no_leader"), "/healthz")
        reported, health = members_seen_by(watcher)
        expect_equal((reported, health[leader.id]), (False, "unreachable"), "the dead leader")
        frozen.resume()
        web.wait_state(watcher, "ready")
        eventually(30.0, "the new leader is listed",
                   lambda: web.console_status(watcher)["elections"][-1]["leader"] == cluster.wait_leader().id)
        expect_equal(watcher.stop(), 0, "exit code")


def old_members_are_not_asked(_):
    """Below feature level 3 a member may run a version that knows no request for progress."""
    with web.cluster_with_http(2, ["--max-feature-level", "2"]) as cluster:
        leader = cluster.wait_leader()
        follower, = cluster.followers(leader)
        samples = set()

        def sample():
            status = web.console_status(follower)
            samples.add((status["sampled_ms"], status.get("reported", False)))
            return len(samples) >= 4
        eventually(30.0, "four samples", sample)
        expect(not any(reported for _, reported in samples), "the leader was asked")
        eventually(30.0, "the follower shows its links",
                   lambda: members_seen_by(follower) == (False, {leader.id: "connected", follower.id: "self"}))


def without_a_cluster(_):
    with web.cluster_with_http(0, start=False) as cluster:
        node = web.add_http_port(Node(7, cluster.folder))
        cluster.nodes.append(node.start())
        web.wait_state(node, "no_cluster")
        expect_equal(web.probe(node, "/healthz"), (200, "no_cluster"), "/healthz")
        web.wait_metrics(node, {'kiwi_node_state{state="no_cluster"}': 1, "kiwi_raft_node_id": 7})
        expect_equal(web.console_status(node)["members"], [], "members")
        expect_equal(web.get(node, PROFILE).status, 404, "a profile without its flag")

        other = Node(8, cluster.folder).command()[1:]
        for flags, code, words in [(["--http-address", f"127.0.0.1:{node.http_port}"], 5, "http port: cannot listen"),
                                   (["--http-address", "8080"], 2, "--http-address"),
                                   (["--http-profiling", "yes"], 2, "--http-address")]:
            said = command(*other, *flags, exit_code=code)
            expect(words in said, said)


def first_line_after(node, request):
    """Empty if the connection is closed instead."""
    with socket.create_connection(("127.0.0.1", node.http_port), timeout=30) as connection:
        with contextlib.suppress(ConnectionError):
            connection.sendall(request)
        try:
            return connection.makefile("rb").readline().strip()
        except ConnectionError:
            return b""


def bad_clients_harm_nobody(_):
    with web.cluster_with_http(1) as cluster, contextlib.ExitStack() as stack:
        node = cluster.nodes[0]
        descriptors = len(os.listdir(f"/proc/{node.process.pid}/fd"))
        for sent in 100 * [b"", b"GET /metrics HTTP/1.1\r\nHo", b"GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n" * 50]:
            stack.enter_context(socket.create_connection(("127.0.0.1", node.http_port), timeout=30)).sendall(sent)
        web.wait_state(node, "ready")
        expect(len(os.listdir(f"/proc/{node.process.pid}/fd")) < descriptors + 40, "connections are not bounded")
        for request, answers in [
                (b"GET /" + b"a" * 100_000 + b" HTTP/1.1\r\n\r\n", (b"414", b"")),
                (b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 100_000 + b"\r\n", (b"431", b"")),
                (b"GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999\r\n\r\n" + b"a" * 100_000, (b"",)),
                (b"POST /metrics HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999\r\n\r\n", (b"405",)),
                (b"GET /../../etc/passwd HTTP/1.1\r\nHost: a\r\n\r\n", (b"404",)),
                (b"*1\r\n$4\r\nPING\r\n", (b"400", b""))]:
            line = first_line_after(node, request)
            expect(line[9:12] in answers, f"{request[:60]!r} was answered {line!r}")
        for headers, status in [({"Host": f"localhost:{node.http_port}"}, 200), ({"Host": "rebound.example"}, 403),
                                ({"Sec-Fetch-Site": "cross-site"}, 403)]:
            expect_equal(web.get(node, "/api/slowlog", headers).status, status, f"the slow log with {headers}")
        expect("default-src 'none'" in web.get(node, "/").headers["Content-Security-Policy"], "the console's policy")
        expect_equal(node.stop(), 0, "exit code with connections open")


def profile_under_load(_):
    """The leader's threads get SIGPROF while it writes, syncs, replicates and builds snapshots."""
    with web.cluster_with_http(2, ["--http-profiling", "yes"]) as cluster, futures.ThreadPoolExecutor() as pool:
        leader = cluster.wait_leader()
        term = leader.info()["raft_term"]

        def begin_profile(seconds):
            both = [pool.submit(web.get, leader, f"{PROFILE}?seconds={seconds}") for _ in range(2)]
            first = next(futures.as_completed(both))
            expect_equal(first.result().status, 409, "a second profile at a time")
            return both[first is both[0]]
        for seconds in ("0", "121", "-1", "1.5", "", "9" * 30):
            expect_equal(web.get(leader, f"{PROFILE}?seconds={seconds}").status, 400, f"seconds={seconds}")
        profile = begin_profile(4)
        while not profile.done():
            fill(leader, 2000)
            expect(isinstance(leader.call("RAFT.SNAPSHOT", timeout=30.0), list), "RAFT.SNAPSHOT")
        path = os.path.join(cluster.folder, "cpu.prof")
        with open(path, "wb") as file:
            file.write(profile.result().body)
        report = subprocess.run(["google-pprof", "--text", kiwi_node(), path], capture_output=True, text=True,
                                timeout=200, check=True).stdout
        expect(re.search(r"^Total: [1-9]\d* samples", report) and "kiwi::" in report, report[:2000])
        expect_equal(leader.info()["raft_term"], term, "the term")
        expect("level=error" not in leader.process.log_tail(1000), "errors in the log")
        begin_profile(120)
        expect_equal(leader.stop(), 0, "exit code during a profile")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [metrics_are_true, health_follows_the_cluster, old_members_are_not_asked,
                                            without_a_cluster, bad_clients_harm_nobody, profile_under_load]))
