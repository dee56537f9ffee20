"""The longer part of containers.py: scaling, lost volumes without a quorum, and the compose file with TLS."""
import json
import os
import re

from containers import ENVIRONMENT, FLAGS, PASSWORD, PORTS, SERVICES, call, probes, read, replicas, wait_voters
from kiwi import resp
from kiwi.check import eventually, expect, expect_equal, run, run_cases
from kiwi.pods import Network, enter_namespaces
from kiwi.tls import Pki


def scaling_and_losses(_options):
    with Network(ENVIRONMENT["KIWI_DOMAIN"]) as network:
        first, second, third, fourth, fifth = (pod.start() for pod in replicas(network, 5))
        cluster_id = wait_voters(first, [1, 2, 3, 4, 5])["cluster_id"]
        expect_equal(call(fifth, "SET", "count", 5), "OK", "a write")

        # Scaling down, as the manual says it.
        for node_id, pod in ((5, fifth), (4, fourth)):
            reply = first.execute("redis-cli", "-p", str(PORTS["redis"]), "RAFT.NODE", "REMOVE", str(node_id)).stdout
            expect(reply.startswith("OK"), reply)
            wait_voters(first, list(range(1, node_id)))
            pod.lose_volume()

        # Two of three lose their volumes while the third is down: they must not start over.
        expect_equal(third.stop(), 0, "exit code after SIGTERM")
        for pod in (first, second):
            pod.stop()
            os.rename(pod.dir, pod.volume + "/kept")
        first.start()
        second.start()
        first.wait_log("(kiwi-2: no answer)")
        third.start()
        first.wait_log("(kiwi-2: no_leader)")
        expect_equal(probes(third), [True, True, False], "probes without a quorum")

        # With a quorum again, all at new IP addresses, the empty pods join under new ids.
        second.stop()
        os.rename(second.volume + "/kept", second.dir)
        second.start()
        fourth.start()
        expect_equal(wait_voters(third, [2, 3, 101, 104])["cluster_id"], cluster_id, "the cluster")
        expect_equal(call(first, "GET", "count"), b"5", "the data")

        # A pod that was added, but ended before its node had started.
        address = f"kiwi-4.{ENVIRONMENT['KIWI_DOMAIN']}:{PORTS['redis']}@{PORTS['raft']}"
        expect(not isinstance(call(first, "RAFT.NODE", "ADD", 105, address), resp.Error), "ADD")
        fifth.start()
        wait_voters(third, [2, 3, 101, 104, 205])


def strangers_and_gaps(_options):
    with Network(ENVIRONMENT["KIWI_DOMAIN"]) as network:
        first, second, third = pods = replicas(network, 3)
        for pod in pods:
            pod.environment["KIWI_INITIAL_NODES"] = "1"
            pod.start()
        wait_voters(first, [1, 2, 3])

        # A second container with a member's host name leaves that member alone.
        twin = network.pod("twin", {k: v for k, v in third.environment.items() if k != "KIWI_DIR"}, FLAGS)
        twin.name = third.name
        twin.start().wait_log("node 3 has this address and is running")
        twin.stop()
        wait_voters(first, [1, 2, 3])

        # The only initial node is empty and the next one is down, but the one after it has the data.
        second.stop()
        first.lose_volume()
        eventually(60, "kiwi-2 has no leader", lambda: probes(third) == [True, True, False])
        first.start().wait_log("(kiwi-2: no_leader)")


def compose_with_tls(_options):
    with Network() as network:
        pki = Pki(network.folder)
        node = pki.peers_ca.issue("pods", names=",".join(f"DNS:{name}" for name in SERVICES))
        tls = {"KIWI_TLS_CERT_FILE": node.cert, "KIWI_TLS_KEY_FILE": node.key, "KIWI_TLS_CLUSTER": "yes",
               "KIWI_TLS_CA_CERT_FILE": pki.clients_ca.cert, "KIWI_TLS_CLUSTER_CA_CERT_FILE": pki.peers_ca.cert}
        for service in SERVICES.values():
            environment = {name: re.sub(r"\$\{KIWI_PASSWORD.*\}", PASSWORD, value)
                           for name, value in service["environment"].items()}
            network.pod(service["hostname"], {**environment, **tls}, FLAGS).start()
        wait_voters(network.pods[1], [1, 2, 3], ["kiwi-1", *pki.client_flags()])
        health = json.loads(re.search(r"^HEALTHCHECK .* CMD (.*)", read("Dockerfile"), re.MULTILINE)[1])
        expect_equal(network.pods[2].execute(*health[1:]).returncode, 0, "the health check")


def main(options):
    enter_namespaces()
    run_cases(options, [scaling_and_losses, strangers_and_gaps, compose_with_tls])


if __name__ == "__main__":
    run(main)
