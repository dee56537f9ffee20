"""Whatever becomes of its log and its standard streams, a node serves and stops: a reader that is stuck or gone, a full
disk, closed streams, SIGHUP, a flood of warnings."""
import contextlib
import os
import re
import signal
import socket
import subprocess

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import BAD_DIRECTORY, BAD_USAGE, command
from kiwi.process import Process


def in_shell(script, words):
    """`script` runs `words` as "$@"."""
    return ["sh", "-c", script, "sh", *words]


def start_in_shell(cluster, script):
    node = cluster.nodes[0]
    node.process = Process(in_shell(script, node.command()), node.log_path, cwd=cluster.folder)
    serves(cluster)
    return node


def serves(cluster):
    expect_equal(cluster.wait_leader().call("SET", "k", "v"), "OK", "SET")


def stat(node, name):
    return int(node.info("stats")[name])


def content(*path):
    with open(os.path.join(*path), encoding="utf-8", errors="replace") as file:
        return file.read()


@contextlib.contextmanager
def full_pipe(cluster):
    """The named pipe `pipe` in the cluster's folder, with no space left; yields both its ends as one file."""
    path = os.path.join(cluster.folder, "pipe")
    os.mkfifo(path)
    with open(os.open(path, os.O_RDWR | os.O_NONBLOCK), "r+b", buffering=0) as pipe:
        fill(pipe)
        yield pipe


def fill(pipe):
    while pipe.write(b"\n" * 4096) or pipe.write(b"\n"):
        pass


def nobody_reads_the_log(_):
    with Cluster(1, start=False) as cluster, full_pipe(cluster) as pipe:
        node = start_in_shell(cluster, 'exec "$@" >pipe 2>&1')
        with node.connect() as connection:
            for _ in range(50_000):
                node.process.signal(signal.SIGHUP)  # a line each, and no warning
                if b"log_lines_dropped:0\r" not in connection.call("INFO", "stats"):
                    break
        expect(stat(node, "log_lines_dropped") > 0, "no line was dropped")
        serves(cluster)
        read = bytearray()

        def all_drops_are_told():
            read.extend(pipe.read() or b"")
            told = sum(map(int, re.findall(rb"event=log_lines_dropped count=(\d+)\n", read)))
            return told == stat(node, "log_lines_dropped")
        eventually(20.0, "a reader that comes back learns what it missed", all_drops_are_told)
        expect(b"event=node_started" in read, "the lines that waited are there")
        fill(pipe)
        expect_equal(node.stop(), 0, "exit code after SIGTERM")


def a_failed_start_ends_though_nobody_reads(_):
    with Cluster(1, start=False) as cluster, full_pipe(cluster):
        words = in_shell('exec "$@" >pipe 2>&1', [kiwi_node(), "--dir", "new"])  # needs an id
        process = Process(words, cluster.nodes[0].log_path, cwd=cluster.folder)
        expect_equal(process.wait(), BAD_DIRECTORY, "exit code")


def the_reader_is_gone(_):
    with Cluster(1, start=False) as cluster:
        with full_pipe(cluster):
            node = start_in_shell(cluster, 'exec "$@" >pipe 2>&1')
        eventually(20.0, "lines are dropped", lambda: stat(node, "log_lines_dropped") > 0)
        serves(cluster)
        expect_equal(node.stop(), 0, "exit code after SIGTERM")


def the_log_cannot_grow(_):
    with Cluster(1, start=False) as cluster:
        with open(os.path.join(cluster.folder, "large"), "wb") as file:
            file.truncate(1 << 30)
        for script in ('exec "$@" >/dev/full', 'ulimit -f 1000000; exec "$@" >>large'):
            node = start_in_shell(cluster, script)
            eventually(20.0, "lines are dropped", lambda: stat(node, "log_lines_dropped") > 0)
            expect_equal(node.stop(), 0, f"exit code after {script}")


def sighup_reopens_the_log_file(_):
    with Cluster(1, start=False) as cluster:
        node, logs = cluster.nodes[0], os.path.join(cluster.folder, "logs")
        node.extra = ["--log-file", os.path.join(logs, "kiwi.log")]
        expect("kiwi.log: No such file" in command(*node.command()[1:], exit_code=BAD_USAGE), "the reason")
        inside = command(*node.command()[1:], "--log-file", node.dir + "/kiwi.log", exit_code=BAD_USAGE)
        expect("outside the data directory" in inside, inside)
        os.mkdir(logs)
        start_in_shell(cluster, 'trap "" HUP; exec "$@"')  # as nohup does
        eventually(20.0, "the start is logged", lambda: "event=node_started" in content(logs, "kiwi.log"))

        os.rename(os.path.join(logs, "kiwi.log"), os.path.join(logs, "kiwi.log.1"))
        node.process.signal(signal.SIGHUP)
        eventually(20.0, "a new file", lambda: "event=signal signal=1 " in content(logs, "kiwi.log"))

        os.rename(logs, logs + ".moved")
        node.process.signal(signal.SIGHUP)
        eventually(20.0, "the old file is kept", lambda: "log_file_not_opened" in content(logs + ".moved", "kiwi.log"))
        expect_equal(node.stop(), 0, "exit code after SIGTERM")
        expect(content(logs + ".moved", "kiwi.log").endswith("event=stopped exit_code=0\n"), "the last line")
        expect_equal(node.log_tail(), "", "standard output and error")


def sighup_is_harmless(_):
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        node.process.signal(signal.SIGHUP)
        eventually(20.0, "it is logged", lambda: "event=signal signal=1 " in node.log_tail())
        serves(cluster)
        node.process.signal(signal.SIGTERM)

        def ended():
            node.process.signal(signal.SIGHUP)
            return not node.running()
        eventually(20.0, "the node stops", ended)
        expect_equal(node.process.wait(), 0, "exit code")


def streams_closed_at_start(_):
    with Cluster(1, start=False) as cluster:
        for closing in (">&-", "<&- >&- 2>&-"):
            node = start_in_shell(cluster, 'exec "$@" ' + closing)
            streams = [os.readlink(f"/proc/{node.process.pid}/fd/{number}") for number in range(3)]
            expect_equal(set(streams) - {os.path.realpath(node.log_path)}, {"/dev/null"}, f"streams after {closing}")
            expect_equal(node.stop(), 0, "exit code after SIGTERM")
            expect_equal(content(node.dir, "LOCK"), "", "DIR/LOCK")


def subcommands_without_a_reader(_):
    with Cluster(1) as cluster:
        node = cluster.nodes[0]
        serves(cluster)
        node.stop()
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer, "wb") as broken:
            for name, script in (("closed", 'exec "$@" <&- >&- 2>&-'), ("broken", 'exec "$@"')):
                backup, restored = (os.path.join(cluster.folder, f"{name}-{what}") for what in ("backup", "restored"))
                for words in (["backup", "--dir", node.dir, "--to", backup],
                              ["restore", "--from", backup, "--dir", restored, "--id", "1", "--address", node.address,
                               "--initial-cluster", node.initial_cluster],
                              ["inspect", restored]):
                    code = subprocess.call(in_shell(script, [kiwi_node(), *words]), stdout=broken, stderr=broken,
                                           timeout=60.0)
                    expect_equal(code, 0, f"exit code of {words[0]} with {name} streams")
                node.dir = restored
        node.start()
        expect_equal(cluster.wait_leader().call("GET", "k"), b"v", "GET after two backups and restores")


def repeated_warnings_are_limited(_):
    with Cluster(1) as cluster:
        node, flood = cluster.nodes[0], 300
        for _ in range(flood):
            with socket.create_connection(("127.0.0.1", node.raft_port), timeout=20.0) as raw:
                raw.sendall(b"*1\r\n$4\r\nPING\r\n" * 10)  # a client with the wrong port
                with contextlib.suppress(ConnectionError):
                    raw.recv(1)
        suppressed = int(node.info("stats").get("log_lines_suppressed", 0))
        expect_equal(node.stop(), 0, "exit code after SIGTERM")
        log = content(node.log_path)
        written = log.count("event=peer_dropped ")
        expect(0 < written < flood / 2, f"{written} lines for {flood} connections")
        expect_equal(suppressed, flood - written, "log_lines_suppressed")
        told = re.findall(r"event=log_lines_suppressed of=peer_dropped count=(\d+)", log)
        expect_equal(sum(map(int, told)), suppressed, "the counts in the log")


def main(options):
    run_cases(options, [nobody_reads_the_log, a_failed_start_ends_though_nobody_reads, the_reader_is_gone,
                        the_log_cannot_grow, sighup_reopens_the_log_file, sighup_is_harmless, streams_closed_at_start,
                        subcommands_without_a_reader, repeated_warnings_are_limited])


if __name__ == "__main__":
    run(main)
