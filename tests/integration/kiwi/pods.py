"""Stand-ins for containers: the image's entry point as process 1, with its own host name and network namespace, on a
bridge that leads nowhere else. Names resolve through a hosts file that only the test sees."""
import itertools
import os
import shutil
import signal
import subprocess
import sys
import tempfile

from .check import Unavailable, eventually
from .client import Connection
from .cluster import kiwi_node
from .process import Process

CONTAINERS = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", "..", "containers"))
ENTRY_POINT = os.path.join(CONTAINERS, "kiwi-container")
UNSHARE = ["unshare", "--user", "--map-root-user", "--net", "--mount"]
PROBE = "ip link add name bridge0 type bridge && ip link add type veth && unshare --uts --pid --fork --mount-proc true"
ADDRESSES = itertools.count(2)
BRIDGE = """ip link set dev lo up
ip link add name bridge0 type bridge
ip address add 10.0.0.1/24 dev bridge0
ip link set dev bridge0 up
"""
# Arguments: host name, last byte of the IP address, command.
POD = """hostname "$1"
ip link add name eth0 type veth peer name "pod$2" netns $PPID
nsenter --net=/proc/$PPID/ns/net ip link set dev "pod$2" master bridge0 up
ip address add "10.0.0.$2/24" dev eth0
ip link set dev eth0 up
ip link set dev lo up
shift 2
exec unshare --pid --kill-child --mount-proc "$@"
"""


def enter_namespaces():
    """Starts the test again in namespaces of its own, and returns there."""
    if "KIWI_TEST_ISOLATED" in os.environ:
        subprocess.run(["sh", "-ec", BRIDGE], check=True)
        return
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    for program in ("unshare", "nsenter", "ip", "hostname", "curl", "redis-cli"):
        if not shutil.which(program):
            raise Unavailable(f"{program} is not installed")
    probe = subprocess.run([*UNSHARE, "sh", "-c", PROBE], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        raise Unavailable(f"this machine gives no user namespace with a bridge, veth and /proc: {probe.stderr.strip()}")
    sys.stdout.flush()
    os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv], {**os.environ, "KIWI_TEST_ISOLATED": "1"})


class Pod:
    def __init__(self, network, name, environment, flags):
        self.network = network
        self.name = name
        self.flags = list(flags)
        self.volume = os.path.join(network.folder, name)
        self.dir = os.path.join(self.volume, "node")
        self.environment = {"PATH": f"{os.path.dirname(kiwi_node())}:{os.environ['PATH']}", "KIWI_DIR": self.dir,
                            **environment}
        self.process = None
        self.ip = None
        os.makedirs(os.path.join(self.volume, "lost+found"))

    def start(self):
        """At a new IP address, and with a new log."""
        byte = next(ADDRESSES)
        self.process = Process(["unshare", "--net", "--uts", "sh", "-ec", POD, "pod", self.name, str(byte),
                                ENTRY_POINT, *self.flags], f"{self.volume}-{byte}.log", env=self.environment)
        self.ip = f"10.0.0.{byte}"
        self.network.publish_names()
        return self

    def first_process(self):
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as children:
            return int(children.read())

    def stop(self, number=signal.SIGTERM):
        """The exit code. The name resolves no longer."""
        os.kill(self.first_process(), number)
        code = self.process.wait(60)
        self.ip = None
        self.network.publish_names()
        return code

    def lose_volume(self):
        self.stop(signal.SIGKILL)
        shutil.rmtree(self.dir)

    def execute(self, *command):
        return subprocess.run(["nsenter", "--target", str(self.process.pid), "--net", "--uts", ENTRY_POINT, *command],
                              env=self.environment, capture_output=True, text=True, timeout=60, check=False)

    def connect(self, port, password):
        connection = Connection(port, host=self.ip, timeout=30.0)
        connection.call("AUTH", password)
        return connection

    def log(self):
        return self.process.log_tail(10_000)

    def wait_log(self, text):
        eventually(60, f"{self.name} logs {text!r}", lambda: text in self.log())


class Network:
    """`with Network(domain) as network:`; the end kills its pods, and after a failure prints their logs."""

    def __init__(self, domain=""):
        self.folder = tempfile.mkdtemp(prefix="kiwi-test-", dir=os.environ.get("KIWI_TEST_DIR") or None)
        self.suffix = "." + domain if domain else ""
        self.pods = []
        self.hosts = os.path.join(self.folder, "hosts")

    def __enter__(self):
        with open(self.hosts, "w", encoding="ascii"):
            self.publish_names()
        subprocess.run(["mount", "--bind", self.hosts, "/etc/hosts"], check=True)
        return self

    def __exit__(self, kind, *_):
        for pod in filter(lambda pod: pod.process, self.pods):
            pod.process.kill9()
            if kind is not None:
                print(f"--- {pod.name}\n{pod.process.log_tail()}", flush=True)
        subprocess.run(["umount", "--lazy", "/etc/hosts"], check=True)
        shutil.rmtree(self.folder, ignore_errors=True)

    def pod(self, name, environment, flags=()):
        self.pods.append(Pod(self, name, environment, flags))
        return self.pods[-1]

    def publish_names(self):
        """In one write of constant size, so that no reader meets an empty file."""
        lines = "".join(f"{pod.ip} {pod.name}{self.suffix}\n" for pod in self.pods if pod.ip)
        with open(self.hosts, "r+", encoding="ascii") as hosts:
            hosts.write(f"127.0.0.1 localhost\n{lines}".ljust(1023) + "\n")
