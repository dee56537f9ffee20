"""What an installed server brings: notifications for systemd, the version, the example config, the unit, the man
page and the completion. debian_packages.py runs them in a fresh Debian."""
import os
import re
import socket
import tempfile

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.cluster import Cluster, kiwi_node
from kiwi.commands import command, inspect
from kiwi.consumer import ROOT, output_of
from kiwi.process import Process, free_port

BUILD = os.environ.get("KIWI_BUILD_DIR") or os.path.join(ROOT, "build")


def read(*path):
    with open(os.path.join(*path), encoding="utf-8") as file:
        return file.read()


def start_notifying(node, path):
    node.process = Process(node.command(), node.log_path, env={**os.environ, "NOTIFY_SOCKET": path})


def service_manager(folder):
    manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    manager.bind(os.path.join(folder, "notify"))
    manager.settimeout(60)
    return manager


def ready_without_a_cluster(_):
    """The first of three founders, and a node that awaits JOIN."""
    with Cluster(3, start=False) as cluster, service_manager(cluster.folder) as manager:
        cluster.nodes[1].initial_cluster = ""
        for node in cluster.nodes[:2]:
            start_notifying(node, manager.getsockname())
            expect_equal(manager.recv(100), b"READY=1", "the first notification")
            expect_equal(node.call("PING", timeout=60), "PONG", "the reply of a node that is ready")
            expect_equal(node.stop(60), 0, "exit code")
            expect_equal(manager.recv(100), b"STOPPING=1", "the second notification")


def not_ready_without_its_ports(_):
    with Cluster(1, start=False) as cluster, service_manager(cluster.folder) as manager, \
            socket.create_server(("127.0.0.1", free_port())) as taken:
        node = cluster.nodes[0]
        node.extra = ["--http-address", f"127.0.0.1:{taken.getsockname()[1]}"]
        start_notifying(node, manager.getsockname())
        expect_equal(node.process.wait(60), 5, "exit code")
        manager.sendto(b"nothing before this", manager.getsockname())
        expect_equal(manager.recv(100), b"nothing before this", "the first notification")


def serves_without_its_manager(_):
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        start_notifying(node, os.path.join(cluster.folder, "missing"))
        cluster.wait_leader(60)
        eventually(60, "a warning", lambda: "event=notify_failed" in node.log_tail())


def version_names_what_a_node_writes(_):
    first, *lines = command("--version").splitlines()
    number = re.search(r"project\(kiwi VERSION (\S+)", read(ROOT, "CMakeLists.txt"))[1]
    expect(re.fullmatch(rf"kiwi-node {number} \(CAF [\d.]+, RocksDB [\d.]+\)", first), first)
    facts = dict(line.split(": ") for line in lines)
    expect_equal(list(facts), ["commit", "feature levels", "log formats", "data formats", "peer protocol"], "lines")
    expect(re.fullmatch(r"[0-9a-f]{12,}(-dirty)?|unknown", facts["commit"]), facts["commit"])
    with Cluster(1) as cluster:
        level = cluster.nodes[0].info()["raft_feature_level"]
        cluster.stop_all()
        found = inspect(cluster.nodes[0].dir)
    expect_equal(facts["feature levels"], f"2 to {level}", "feature levels")
    oldest, newest = map(int, facts["log formats"].split(" to "))
    expect(oldest == 5 <= found["log"]["format"] <= newest, facts["log formats"])  # which one depends on the disk
    expect(re.fullmatch(r"1 to \d+", facts["data formats"]), facts["data formats"])


def commit_follows_the_tree(_):
    with tempfile.TemporaryDirectory(prefix="kiwi-test-") as tree:
        output = os.path.join(tree, "commit.cpp")

        def git(*args):
            return output_of("git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *args, cwd=tree)

        def commit_of(source):
            output_of("cmake", f"-DSOURCE={source}", f"-DOUTPUT={output}", "-P", f"{ROOT}/cmake/write_commit.cmake")
            return read(output).split('"')[1]

        expect_equal(commit_of(tree), "unknown", "without git")
        git("init")
        git("commit", "--allow-empty", "-m", "First")
        head = git("rev-parse", "HEAD")[:12]
        expect_equal(commit_of(tree), head, "a clean checkout")
        os.utime(output, (0, 0))
        commit_of(tree)
        expect_equal(os.path.getmtime(output), 0, "the time of a file that need not be compiled again")
        git("add", output)
        expect_equal(commit_of(tree), head + "-dirty", "a changed checkout")
        os.mkdir(os.path.join(tree, "vendored"))
        expect_equal(commit_of(os.path.join(tree, "vendored")), "unknown", "a copy inside another repository")


def example_config_starts(_):
    """Also with the settings that it suggests, but for those that need certificates or other interfaces."""
    text = read(ROOT, "packaging/kiwi.conf")
    hosts = re.findall(r"([\w.]+):\d+", "\n".join(re.findall(r"^\w.*", text, re.MULTILINE)))
    expect_equal(set(hosts), {"127.0.0.1"}, "the hosts")
    keys = re.findall(r"^#?([\w-]+) = ", text, re.MULTILINE)
    expect_equal({f"--{key}" for key in keys} - flags_of(), set(), "keys that are no flags")
    with Cluster(1, start=False) as cluster:
        node = cluster.nodes[0]
        text = re.sub(r"^#(?!tls-|bind)(?=\w)", "", text, flags=re.MULTILINE)
        text = text.replace("127.0.0.1:7379@17379", node.address).replace(":8379", f":{free_port()}")
        path = os.path.join(cluster.folder, "kiwi.conf")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text.replace("/var/lib/kiwi", cluster.folder))
        node.password = "PASSWORD"
        node.process = Process([kiwi_node(), "--config", path], node.log_path)
        eventually(60, "a write", lambda: node.call("SET", "k", "v") == "OK")


def subcommands():
    return re.findall(r"^  kiwi-node (\w+)", command("--help"), re.MULTILINE)


def flags_of(*subcommand):
    return set(re.findall(r"^  (?:-\w,)?(--[\w-]+)", command(*subcommand, "--help"), re.MULTILINE))


def installs_unit_and_man_page(_):
    with tempfile.TemporaryDirectory(prefix="kiwi-test-") as prefix:
        output_of("cmake", "--install", BUILD, "--prefix", prefix, "--component", "server")
        unit = read(prefix, "lib/systemd/system/kiwi.service")
        expect(f"\nExecStart={prefix}/bin/kiwi-node " in unit, unit)
        page = read(prefix, "share/man/man1/kiwi-node.1").replace("\\-", "-")
    own, rest = page.split(".SH SUBCOMMANDS")
    sections = re.split(r"\n\.SS (\w+)\n", rest)[1:]
    expect_equal(sections[::2], subcommands(), "the sections")
    for subcommand, text in [([], own), *(([name], text) for name, text in zip(sections[::2], sections[1::2]))]:
        described = set(re.findall(r"^\.TP\n\\fB(?:-\w,\\ )?(--[\w-]+).*\n\\&\S", text, re.MULTILINE))
        expect_equal(described, flags_of(*subcommand), f"the flags of {subcommand}")


def completions(*words, cwd=None):
    script = ('source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); '
              '_kiwi_node "$1" "${@: -1}" "${@: -2:1}"; printf "%s\\n" "${COMPREPLY[@]}"')
    lines = output_of("bash", "-c", script, "bash", f"{ROOT}/packaging/completion.bash", kiwi_node(), *words, cwd=cwd)
    return set(lines.splitlines()) - {""}


def completes(_):
    expect_equal(completions(""), set(subcommands()), "the first word")
    expect_equal(completions("--"), flags_of(), "flags")
    for subcommand in subcommands():
        expect_equal(completions(subcommand, "--"), flags_of(subcommand), f"flags of {subcommand}")
    expect_equal(completions("--cluster-enabled", ""), {"yes", "no"}, "a choice")
    expect_equal(completions("--cluster-enabled", "=", "y"), {"yes"}, "a choice after =")
    expect_equal(completions("--id", ""), set(), "a number")
    with tempfile.TemporaryDirectory(prefix="kiwi-test-") as folder:
        os.mkdir(os.path.join(folder, "a folder"))
        os.symlink(kiwi_node(), os.path.join(folder, "a file"))
        expect_equal(completions("--config", "a", cwd=folder), {"a folder", "a file"}, "a file")
        expect_equal(completions("backup", "--to", "", cwd=folder), {"a folder"}, "a folder")
        expect_equal(completions("inspect", "", cwd=folder), {"a folder"}, "a positional argument")


def configures_without_test_libraries(_):
    with tempfile.TemporaryDirectory(prefix="kiwi-test-") as build:
        absent = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("GTest", "benchmark", "Python3")]
        output_of("cmake", "-S", ROOT, "-B", build, "-G", "Ninja", "-DKIWI_BUILD_TESTS=OFF", *absent)
        commands = output_of("ninja", "-C", build, "-t", "commands", "install")
    expect("-o node/kiwi-node " in commands, "kiwi-node is not built")
    expect_equal(re.findall(r"(?:lib|-l)(?:gtest|gmock|benchmark)\S*", commands), [], "test libraries")


if __name__ == "__main__":
    run(lambda options: run_cases(options, [
        ready_without_a_cluster, not_ready_without_its_ports, serves_without_its_manager,
        version_names_what_a_node_writes, commit_follows_the_tree, example_config_starts, installs_unit_and_man_page,
        completes, configures_without_test_libraries]))
