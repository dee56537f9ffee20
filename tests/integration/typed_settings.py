"""Config files as people type them, flags from the environment, and directories that an earlier version made from a
file that it misread."""
import contextlib
import os
import re
import subprocess

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import BAD_DIRECTORY, BAD_USAGE, command
from kiwi.process import Process


def write_config(cluster, lines, end="\n", encoding="utf-8"):
    path = os.path.join(cluster.folder, "kiwi.conf")
    with open(path, "wb") as file:
        file.write("".join(line + end for line in lines).encode(encoding))
    return path


def identity(node):
    return ["id = 1", f"dir = {node.dir}", f"address = {node.address}", f"initial-cluster = 1={node.address}"]


@contextlib.contextmanager
def running(cluster, *words, **variables):
    node = cluster.nodes[0]
    node.process = Process(words, node.log_path, cwd=cluster.folder, env={**os.environ, **variables})
    eventually(20.0, "the node serves or ends", lambda: not node.running() or node.call("PING") == "PONG")
    expect(node.running(), f"{words} ended")
    yield node
    expect_equal(node.stop(), 0, "exit code after SIGTERM")


def in_effect(node):
    info = node.info("everything")
    return (info["raft_cluster_id"], info["maxclients"], info["raft_disk_reserve_bytes"],
            node.call("CONFIG", "GET", "loglevel"))


def rejection(cluster, *words, code=BAD_USAGE, **variables):
    done = subprocess.run([kiwi_node(), *words], env={**os.environ, **variables}, cwd=cluster.folder, timeout=20.0,
                          capture_output=True, text=True, check=False)
    expect_equal(done.returncode, code, f"exit code with {words} {variables}\n{done.stderr}")
    return done.stderr


def typed_files_mean_what_the_clean_one_does(_):
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        clean = ["cluster-token = north", "max-clients = 300", "disk-reserve = 64MiB", "log-level = warn"]
        with running(cluster, kiwi_node(), "--config", write_config(cluster, identity(node) + clean)):
            cluster.wait_leader()
            wanted = in_effect(node)
        typed = [(["cluster-token = north  # site one", "max-clients = 0300"], "\n", "utf-8"),
                 (["cluster-token = 'north'", "max_clients = 300 # enough", "log-level = WARN"], "\r\n", "utf-8-sig"),
                 (["MAX-CLIENTS 300", "disk-reserve = 0.0625GB", f"initial-cluster = 1 = {node.address}"],
                  "\r", "utf-8"),
                 ([], "\r\n", "utf-16")]
        for number, (lines, end, encoding) in enumerate(typed):
            node.dir += str(number)  # a new directory, so that the token makes the cluster id
            path = write_config(cluster, identity(node) + clean + lines, end, encoding)
            with running(cluster, kiwi_node(), "--config", path):
                cluster.wait_leader()
                expect_equal(in_effect(node), wanted, f"{lines} with {end!r} in {encoding}")


def a_config_file_may_be_a_pipe(_):
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        path = write_config(cluster, ["max-clients = 77"])
        with running(cluster, "bash", "-c", 'exec "$@" --config <(cat "$0")', path, *node.command()):
            expect_equal(node.info("clients")["maxclients"], "77", "maxclients")


def an_unknown_key_names_the_nearest(_):
    with Cluster(1, start=False) as cluster:
        for key, nearest in (("maxclients", "max-clients"), ("cluster_tokn", "cluster-token"), ("logfile", "log-file")):
            path = write_config(cluster, identity(cluster.nodes[0]) + ["", f"{key} = 5"], "\r\n")
            said = rejection(cluster, "--config", path)
            expect(f"{path}:6: " in said and f"'{nearest}'" in said, said)


def directories_of_the_old_reading_start(_):
    """The command line takes text as it is, so it makes what the release made of these lines."""
    for line, flag, old in (("cluster-token = north  # site one", "--cluster-token", "north  # site one"),
                            ("cluster-token = 'north'", "--cluster-token", "'north'"),
                            ("dir = data # the disk", "--dir", "data # the disk"),
                            ("id = 010", "--id", "8")):
        with Cluster(1, start=False) as cluster:
            node = cluster.nodes[0]
            members = f"{old if flag == '--id' else 1}={node.address}"
            with running(cluster, *node.command(), "--initial-cluster", members, flag, old):
                expect_equal(cluster.wait_leader().call("SET", "k", "v"), "OK", "SET")
            lines = identity(node) + [f"initial-cluster = {members}", line]
            path = write_config(cluster, lines)
            with running(cluster, kiwi_node(), "--config", path):
                expect_equal(cluster.wait_leader().call("GET", "k"), b"v", f"GET with {line}")
            expect("an earlier version" in node.log_tail(), f"no warning for {line}")
            if flag == "--cluster-token":
                rejection(cluster, "--config", path, flag, "north", code=BAD_DIRECTORY)
                other = write_config(cluster, lines + [line.replace("north", "south")])
                rejection(cluster, "--config", other, code=BAD_DIRECTORY)


def the_environment_is_between_file_and_command_line(_):
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        path = write_config(cluster, ["id = 1", "max-clients = 10", "disk-reserve = 1MiB", "read-mode = lease"])
        with running(cluster, kiwi_node(), "--max-clients", "30", KIWI_CONFIG=path, KIWI_DIR=node.dir,
                     KIWI_ADDRESS=node.address, KIWI_INITIAL_CLUSTER=node.initial_cluster, KIWI_MAX_CLIENTS="20",
                     KIWI_DISK_RESERVE="2MiB", KIWI_READ_MODE="", KIWI_PORT="tcp://127.0.0.1:7379", KIWI_VERSION="1.0",
                     KIWI_HELP="1", KIWI_SERVICE_HOST="127.0.0.1"):
            cluster.wait_leader()
            info = node.info("everything")
            expect_equal((info["maxclients"], info["raft_disk_reserve_bytes"], info["config_file"]),
                         ("30", str(2 << 20), os.path.realpath(path)), "the settings")
            expect_equal(node.call("CONFIG", "GET", "read-mode")[1], b"lease", "read-mode")


def every_flag_has_a_variable(_):
    """Flags that take any text cannot be given a wrong one."""
    flags = re.findall(r"^  --([\w-]+) (?!TEXT|PASSWORD|FILE|DATADIR|ADDR)[A-Z]", command("--help"), re.MULTILINE)
    expect(len(flags) > 15, f"flags: {flags}")
    with Cluster(1, start=False) as cluster:
        for flag in flags:
            name = "KIWI_" + flag.upper().replace("-", "_")
            said = rejection(cluster, "--id", "1", **{name: "a wrong one"})  # without --dir nothing starts
            expect(f"{name}: --{flag}" in said, said)


def main(options):
    run_cases(options, [typed_files_mean_what_the_clean_one_does, a_config_file_may_be_a_pipe,
                        an_unknown_key_names_the_nearest, directories_of_the_old_reading_start,
                        the_environment_is_between_file_and_command_line, every_flag_has_a_variable])


if __name__ == "__main__":
    run(main)
