"""SLOWLOG, LATENCY, MONITOR and INFO's statistics: as in Debian's redis-server where time plays no part, and with the
times that a client waited where it does. Debian's prometheus-redis-exporter scrapes a node without an error."""
import os
import re
import shutil
import time
import urllib.request

from kiwi import resp
from kiwi.check import Unavailable, eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster
from kiwi.process import Process, free_port
from kiwi.redis_reference import RedisReference

PATIENCE = 30.0
FLAGS = ["--follower-mode", "forward", "--election-timeout-ms", "3000", "--request-timeout-ms", "30000",
         "--slowlog-max-len", "200"]
SCRIPT = "redis.call('set', 'n', 1); redis.pcall('lpush', 'n', 1); redis.pcall('get'); return redis.call('incr', 'n')"
WORKLOAD = [
    ("FLUSHALL",), ("SET", "k", b"a\"b\\\r\n\x00\xff"), ("get", "k"), ("LPUSH", "k", "x"), ("GET",), ("NOSUCH", "x"),
    ("CLIENT", "SETNAME", "app"), ("SELECT", 2), ("PUBLISH", "channel", "message"), ("BLPOP", "empty", "0.01"),
    ("MULTI",), ("SET", "k", "v"), ("SELECT", 3), ("HSET", "h", "f", "v"), ("INCR", "h"), ("EVAL", SCRIPT, 0),
    ("PING",), ("EXEC",), ("MULTI",), ("SET",), ("EXEC",), ("EXEC",), ("EVAL", SCRIPT, 0),
    ("EVAL", "return redis.call('lpush', 'n', 1)", 0), ("EVAL_RO", "return redis.call('get', 'n')", 0),
    ("EVAL", "return redis.error_reply('MINE no')", 0), ("SADD", "set", *range(40)), ("SET", "long", "x" * 20_000),
    ("CONFIG", "GET", "timeout"), ("AUTH", "user", "secret"), ("ECHO", "end")]


def section(connection, name):
    lines = connection.call("INFO", name).decode().splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def command_stats(connection):
    return {name.removeprefix("cmdstat_"): dict(part.split("=") for part in line.split(","))
            for name, line in section(connection, "commandstats").items()}


def configure(connection, **parameters):
    for name, value in parameters.items():
        expect_equal(connection.call("CONFIG", "SET", name.replace("_", "-"), value), "OK", name)


def observe(server):
    """What the instruments make of WORKLOAD, without times and addresses."""
    with server.connect(PATIENCE) as admin, server.connect(PATIENCE) as monitor, server.connect(PATIENCE) as client:
        configure(admin, slowlog_log_slower_than=0)
        expect_equal(monitor.call("MONITOR"), "OK", "MONITOR")
        admin.call("CONFIG", "RESETSTAT")
        admin.call("SLOWLOG", "RESET")
        for command in WORKLOAD:
            client.call(*command)
        lines = []
        while not lines or '"end"' not in lines[-1]:
            lines.append(re.sub(r"^\d{10}\.\d{6} (\[\d+ )(127.0.0.1:\d+)?", r"\1", monitor.read_reply()))
        keys_for_a_monitor = monitor.call("GET", "k")
        slow = admin.call("SLOWLOG", "GET", -1)
        return {
            "counts": {name: (stats["calls"], stats["rejected_calls"], stats["failed_calls"])
                       for name, stats in command_stats(admin).items()},
            "errors": section(admin, "errorstats"),
            "total of errors": section(admin, "stats")["total_error_replies"],
            "monitor": lines,
            # Redis also logs the calls of scripts (in lower case here), and no blocking command that timed out.
            "slow log": [(arguments, name) for _, _, _, arguments, _, name in slow
                         if arguments[0].isupper() and arguments[0] != b"BLPOP"],
            "a monitor reads no keys": keys_for_a_monitor}


def instruments_agree_with_redis(options):
    with RedisReference() as reference:
        theirs = observe(reference)
    expect(len(theirs["monitor"]) > 30 and len(theirs["slow log"]) > 20, f"Redis saw {theirs}")
    for node in (options.leader, options.follower):
        ours = observe(node)
        for part, wanted in theirs.items():
            expect_equal(ours[part], wanted, f"{part} of node {node.id}")


def commands_count_where_their_client_is(options):
    with options.leader.connect(PATIENCE) as leader, options.follower.connect(PATIENCE) as follower:
        leader.call("CONFIG", "RESETSTAT")
        follower.call("CONFIG", "RESETSTAT")
        follower.pipeline([("EVAL", "redis.call('set', 'k', 'v')", 0)] * 50)
        expect_equal(command_stats(follower)["set"]["calls"], "50", "at the follower")
        expect_equal(command_stats(leader).keys(), {"config|resetstat"}, "at the leader")


def a_duration_includes_consensus(options):
    others = options.cluster.followers(options.leader)
    with options.leader.connect(PATIENCE) as client:
        configure(client, slowlog_log_slower_than=250_000, latency_monitor_threshold=250)
        client.pipeline([("SLOWLOG", "RESET"), ("LATENCY", "RESET"), ("CONFIG", "RESETSTAT")])
        for node in others:
            node.pause()
        begin = time.monotonic()
        client.send("SET", "stalled", "v")
        eventually(PATIENCE, "the write is proposed", lambda: options.leader.info()["raft_pending_proposals"] != "0"
                   or options.leader.info()["raft_uncommitted_bytes"] != "0")
        time.sleep(0.3)
        for node in others:
            node.resume()
        expect_equal(client.read_reply(), "OK", "SET")
        waited_us = (time.monotonic() - begin) * 1e6
        [(_, at, took_us, _, address, _)] = [entry for entry in client.call("SLOWLOG", "GET") if entry[3][0] == b"SET"]
        expect(300_000 <= took_us <= waited_us and abs(at - time.time()) < PATIENCE, f"{took_us} us at {at}")
        expect(address in client.call("CLIENT", "INFO"), f"address {address}")
        expect_equal(command_stats(client)["set"]["usec"], str(took_us), "commandstats")
        expect_equal(section(client, "latencystats")["latency_percentiles_usec_set"].split(",")[0],
                     f"p50={took_us}.000", "latencystats")
        expect_equal(client.call("LATENCY", "HISTOGRAM", "SET", "nosuch"),
                     [b"set", [b"calls", 1, b"histogram_usec", [1 << took_us.bit_length(), 1]]], "HISTOGRAM")
        worst = {event.decode(): most for event, _, _, most in client.call("LATENCY", "LATEST")}
        expect(worst["command"] >= took_us // 1000 and worst["replication"] >= 300, f"LATEST: {worst}")
        expect(client.call("LATENCY", "HISTORY", "replication"), "HISTORY")
        expect(b"#" in client.call("LATENCY", "GRAPH", "replication"), "GRAPH")
        expect(b"\nreplication: " in client.call("LATENCY", "DOCTOR"), "DOCTOR")
        configure(client, latency_monitor_threshold=0)
        expect_equal(client.call("LATENCY", "RESET", "replication", "nosuch"), 1, "RESET")
        expect_equal(client.call("LATENCY", "HISTORY", "replication"), [], "HISTORY after RESET")


def shown_until_now(monitor, client):
    """The monitor's lines, without their heads."""
    client.call("ECHO", "end")
    lines = []
    while (line := monitor.read_reply().split("] ", 1)[1]) != '"ECHO" "end"':
        lines.append(line)
    return lines


def commands_count_though_their_client_is_gone(options):
    node = options.leader
    others = options.cluster.followers(node)
    with node.connect(PATIENCE) as admin, node.connect(PATIENCE) as monitor, node.connect(PATIENCE) as client:
        client_id = client.call("CLIENT", "ID")
        admin.call("CONFIG", "RESETSTAT")
        monitor.call("MONITOR")
        client.pipeline([("MULTI",), ("SET", "orphan", "v")])
        for other in others:
            other.pause()
        try:
            client.send("EXEC")
            eventually(PATIENCE, "EXEC is read", lambda: b"cmd=exec" in admin.call("CLIENT", "LIST"))
            expect_equal(admin.call("CLIENT", "KILL", "ID", client_id), 1, "KILL")
        finally:
            for other in others:
                other.resume()
        eventually(PATIENCE, "the write is applied", lambda: admin.call("GET", "orphan") == b"v")
        expect_equal([line for line in shown_until_now(monitor, admin) if not line.startswith('"GET"')],
                     ['"MULTI"', '"SET" "orphan" "v"', '"EXEC"'], "MONITOR")
        expect_equal(command_stats(admin)["set"]["calls"], "1", "calls")


def a_large_transaction_is_shown_in_part(options):
    with options.leader.connect(PATIENCE) as monitor, options.leader.connect(PATIENCE) as client:
        monitor.call("MONITOR")
        client.pipeline([("MULTI",), *[("ECHO", b"\0" * 600_000)] * 4, ("EXEC",)])
        expect_equal([line[:30] for line in shown_until_now(monitor, client)[3:]], ['"... (3 more commands)"'],
                     "after MULTI and two ECHOs")


def denials_are_counted_and_not_shown(options):
    node = options.follower
    with node.connect(PATIENCE) as admin, node.connect(PATIENCE) as monitor, node.connect(PATIENCE) as client:
        expect_equal(admin.call("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+get"), "OK", "SETUSER")
        admin.call("CONFIG", "RESETSTAT")
        monitor.call("MONITOR")
        client.pipeline([("AUTH", "reader", "wrong"), ("AUTH", "reader", "secret"), ("DEL", "k")])
        expect_equal(shown_until_now(monitor, admin), ['"AUTH" "(redacted)" "(redacted)"'] * 2, "MONITOR")
        stats = command_stats(admin)
        expect_equal([[stats[name][part] for part in ("calls", "rejected_calls", "failed_calls")]
                      for name in ("auth", "del")], [["2", "0", "1"], ["0", "1", "0"]], "AUTH and DEL")
        expect_equal(section(admin, "errorstats"), {"errorstat_NOPERM": "count=1", "errorstat_WRONGPASS": "count=1"},
                     "errorstats")


def a_script_cannot_pass_for_denied(options):
    script = ("EVAL", "redis.call('del', 'k'); return redis.error_reply('NOPERM no')", 0)
    with options.leader.connect(PATIENCE) as monitor, options.leader.connect(PATIENCE) as client:
        monitor.call("MONITOR")
        client.pipeline([script, ("MULTI",), script, ("EXEC",)])
        expect_equal(shown_until_now(monitor, client).count('"del" "k"'), 2, "calls shown")


def a_monitor_that_falls_behind_is_closed(options):
    node = options.leader
    with node.connect(PATIENCE) as monitor, node.connect(PATIENCE) as client:
        monitor.call("MONITOR")
        expect(b"flags=O" in client.call("CLIENT", "LIST"), "CLIENT LIST shows the monitor")
        for _ in range(32):  # each byte takes four in a line
            client.call("ECHO", b"\0" * 1_000_000)
            if b"flags=O" not in client.call("CLIENT", "LIST"):
                break
    eventually(PATIENCE, "the log says so", lambda: "event=monitor_disconnected" in node.log_tail())


def flags_and_parameters(options):
    with options.leader.connect(PATIENCE) as client:
        expect_equal(client.call("CONFIG", "GET", "slowlog-max-len"), [b"slowlog-max-len", b"200"], "the flag")
        configure(client, latency_tracking_info_percentiles=" 0.0 99.99  100")
        for name, value in (("latency-tracking-info-percentiles", "50,99"), ("slowlog-max-len", -1),
                            ("latency-tracking-info-percentiles", "nan"), ("latency-tracking-info-percentiles", 101)):
            expect(isinstance(client.call("CONFIG", "SET", name, value), resp.Error), f"{name} {value}")
        line = section(client, "latencystats")["latency_percentiles_usec_config|set"]
        expect_equal(re.findall(r"(p[\d.]+)=", line), ["p0", "p99.99", "p100"], "percentiles")


def the_exporter_scrapes_without_an_error(options):
    with options.leader.connect(PATIENCE) as client:
        configure(client, slowlog_log_slower_than=0, latency_monitor_threshold=1,
                  latency_tracking_info_percentiles="50 99")
        client.pipeline([("SET", "k", "v"), ("LPUSH", "k", "v"), ("EVAL", "for i = 1, 300000 do end", 0)])
    for node in (options.follower, options.leader):
        address = f"127.0.0.1:{free_port()}"
        exporter = Process([options.exporter, "-redis.addr", f"redis://127.0.0.1:{node.redis_port}",
                            "-web.listen-address", address, "-export-client-list", "-include-system-metrics"],
                           os.path.join(options.cluster.folder, f"exporter-{node.id}.log"))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            page = eventually(PATIENCE, "a scrape", lambda: direct.open(f"http://{address}/metrics").read().decode())
        finally:
            exporter.kill9()
        expect(not re.search(r"level=(error|warn)", exporter.log_tail(100)), exporter.log_tail(100))
        for line in ("redis_up 1", 'redis_exporter_last_scrape_error{err=""} 0'):
            expect(line in page.splitlines(), f"node {node.id} lacks {line}")
    for metric in ('redis_commands_total{cmd="set"}', 'redis_errors_total{err="WRONGTYPE"}', 'redis_db_keys{db="db0"}',
                   "redis_slowlog_length", "redis_slowlog_last_id",
                   'redis_latency_percentiles_usec{cmd="set"', "redis_cpu_user_seconds_total",
                   'redis_latency_spike_last{event_name="command"}'):
        expect("\n" + metric in page, f"the exporter shows no {metric}")


def main(options):
    options.exporter = shutil.which("prometheus-redis-exporter")
    if options.exporter is None:
        raise Unavailable("prometheus-redis-exporter is not installed")
    with Cluster(3, extra=FLAGS) as options.cluster:
        options.leader = options.cluster.wait_leader()
        options.follower = options.cluster.followers(options.leader)[0]
        run_cases(options, [instruments_agree_with_redis, commands_count_where_their_client_is,
                            a_duration_includes_consensus, flags_and_parameters, the_exporter_scrapes_without_an_error,
                            denials_are_counted_and_not_shown, a_script_cannot_pass_for_denied,
                            commands_count_though_their_client_is_gone, a_large_transaction_is_shown_in_part,
                            a_monitor_that_falls_behind_is_closed])


if __name__ == "__main__":
    run(main)
