"""The image's entry point, with the settings, ports and probes that the files in containers/ give it. No container
engine takes part: kiwi/pods.py stands in for one."""
import json
import os
import re
import signal
import time
import urllib.error
import urllib.request

import yaml

from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.commands import BAD_USAGE
from kiwi.pods import CONTAINERS, Network, enter_namespaces

PASSWORD = "p$ss 'word"
FLAGS = ["--election-timeout-ms", "1000", "--request-timeout-ms", "30000", "--disk-reserve", "1MiB"]


def read(name):
    with open(os.path.join(CONTAINERS, name), encoding="utf-8") as file:
        return file.read()


OBJECTS = {(item["kind"], item["metadata"]["name"]): item["spec"]
           for item in yaml.safe_load_all(read("kubernetes.yaml"))}
STATEFUL_SET = OBJECTS["StatefulSet", "kiwi"]
CONTAINER, = STATEFUL_SET["template"]["spec"]["containers"]
PORTS = {port["name"]: port["containerPort"] for port in CONTAINER["ports"]}
ENVIRONMENT = {item["name"]: item.get("value", "shop").replace("$(POD_NAMESPACE)", "shop") for item in CONTAINER["env"]}
SERVICES = yaml.safe_load(read("compose.yaml"))["services"]


def files_agree(_options):
    dockerfile = read("Dockerfile")
    volume, user, exposed = (re.search(rf"^{word} (.*)", dockerfile, re.MULTILINE)[1]
                             for word in ("VOLUME", "USER", "EXPOSE"))
    expect(f"KIWI_DIR:-{volume}/" in read("kiwi-container"), "the data directory is on the volume")
    expect_equal(set(map(int, exposed.split())), set(PORTS.values()), "exposed ports")
    mounts = {mount["name"]: mount["mountPath"] for mount in CONTAINER["volumeMounts"]}
    expect_equal(mounts[STATEFUL_SET["volumeClaimTemplates"][0]["metadata"]["name"]], volume, "the claim's mount")
    expect_equal(ENVIRONMENT["KIWI_REQUIREPASS_FILE"], mounts["secret"] + "/password", "the password's file")
    expect_equal("{runAsUser}:{runAsGroup}".format(**STATEFUL_SET["template"]["spec"]["securityContext"]), user, "user")
    expect_equal(ENVIRONMENT["KIWI_DOMAIN"], STATEFUL_SET["serviceName"] + ".shop.svc", "the pods' domain")
    expect(OBJECTS["Service", STATEFUL_SET["serviceName"]]["publishNotReadyAddresses"], "waiting pods have names")
    expect_equal(STATEFUL_SET["podManagementPolicy"], "Parallel", "kiwi-0 waits for the others")
    expect(STATEFUL_SET["replicas"] >= int(ENVIRONMENT["KIWI_INITIAL_NODES"]), "all initial nodes start")
    for name, service in SERVICES.items():
        expect_equal((service["hostname"], service["volumes"]), (name, [f"{name}:{volume}"]), f"service {name}")
        expect_equal([int(port.split(":")[-1]) for port in service["ports"]], [PORTS["redis"], PORTS["http"]], "ports")


def probes(pod):
    """Whether the startup, liveness and readiness probes pass."""
    def passes(request):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://{pod.ip}:{PORTS[request['port']]}{request['path']}", timeout=10):
                return True
        except urllib.error.HTTPError:
            return False
    return [passes(CONTAINER[kind + "Probe"]["httpGet"]) for kind in ("startup", "liveness", "readiness")]


def call(pod, *command):
    with pod.connect(PORTS["redis"], PASSWORD) as connection:
        return connection.call(*command)


def wait_voters(pod, ids, flags=()):
    def formed():
        time.sleep(0.3)  # each look starts several processes
        done = pod.execute("kiwi-node", "status", "--json", *flags)
        status = json.loads(done.stdout)
        voters = [m["id"] for m in status["members"] if m["role"] in ("leader", "follower") and m["health"] == "ok"]
        expect(done.returncode == 0 and not status["notes"] and voters == ids, done.stdout)
        return status
    return eventually(120, f"the voters {ids}", formed)


def replicas(network, count):
    secret = os.path.join(network.folder, "password")
    with open(secret, "w", encoding="utf-8-sig") as file:
        file.write(PASSWORD + "\r\n")
    return [network.pod(f"kiwi-{n}", {**ENVIRONMENT, "KIWI_REQUIREPASS_FILE": secret}, FLAGS) for n in range(count)]


def stateful_set(_options):
    with Network(ENVIRONMENT["KIWI_DOMAIN"]) as network:
        pods = replicas(network, 3)
        first, second, third = pods

        # Nothing is founded while a name does not resolve, and a waiting pod is alive and can be stopped.
        first.start()
        second.start()
        first.wait_log("(kiwi-2: no answer)")
        expect_equal(probes(first), [True, True, False], "probes of a waiting pod")
        expect(first.execute("health").returncode != 0, "a waiting pod is not healthy")
        expect_equal(second.stop(), 0, "exit code of a waiting pod")
        expect_equal(os.listdir(second.volume), ["lost+found"], "what it leaves")

        second.start()
        third.start()
        wait_voters(first, [1, 2, 3])
        for pod in pods:
            expect_equal(call(pod, "INCR", "count"), pods.index(pod) + 1, f"a write at {pod.name}")
            expect_equal(probes(pod), [True] * 3, f"probes of {pod.name}")
        expect_equal(first.execute("health").returncode, 0, "the health check")
        with first.connect(PORTS["redis"], "wrong") as stranger:
            expect_equal(stranger.call("GET", "count").code, "NOAUTH", "without the password")
        with open(f"/proc/{first.first_process()}/cmdline", encoding="utf-8") as file:
            command_line = file.read()
        expect(command_line.startswith("kiwi-node\0") and PASSWORD not in command_line + first.log(), command_line)

        backup = first.execute("kiwi-node", "backup", "--dir", first.dir, "--to", first.volume + "/backup")
        expect_equal(backup.returncode, 0, backup.stderr)

        first.lose_volume()
        wait_voters(first.start(), [2, 3, 101])
        expect_equal(call(first, "GET", "count"), b"3", "the data after the loss of a volume")


def lone_container(_options):
    with Network() as network:
        pod = network.pod("3f2a9c1b7d4e", {"KIWI_REQUIREPASS": PASSWORD}, FLAGS).start()
        wait_voters(pod, [1])
        expect_equal(call(pod, "SET", "k", "v"), "OK", "SET")
        pod.stop(signal.SIGKILL)
        pod.name = "90d1c2e5a7b3"
        wait_voters(pod.start(), [1])
        expect_equal(call(pod, "GET", "k"), b"v", "the data under another host name")


def bad_settings(_options):
    cases = [("web", {"KIWI_INITIAL_NODES": "3"}, [], "host name must be"),
             ("a-0", {"KIWI_INITIAL_NODES": "three"}, [], "KIWI_INITIAL_NODES must be"),
             ("b-0", {"KIWI_ID": "7"}, [], "KIWI_ID is set by"),
             ("c-0", {"KIWI_REQUIREPASS_FILE": "/nonexistent"}, [], "cannot read"),
             ("d-0", {"KIWI_REQUIREPASS_FILE": os.devnull}, [], "must hold one line"),
             ("e-0", {"KIWI_REQUIREPASS_FILE": os.devnull, "KIWI_REQUIREPASS": "x"}, [], "both"),
             ("f-0", {}, ["--cache", "plenty"], "--cache")]
    with Network() as network:
        for name, environment, flags, message in cases:
            pod = network.pod(name, environment, flags).start()
            expect_equal(pod.process.wait(60), BAD_USAGE, f"exit code with {environment} {flags}")
            expect(message in pod.log(), pod.log())
            expect_equal(os.listdir(pod.volume), ["lost+found"], "what it leaves")


def main(options):
    enter_namespaces()
    run_cases(options, [files_agree, bad_settings, lone_container, stateful_set])


if __name__ == "__main__":
    run(main)
