"""Five client libraries with their default settings: what docs/clients.md says of them.

A driver (clients/driver.*) gets its mode and the ports, and keeps one client object. It answers the lines
"incr KEY" and "exercise KEY" (a write, a transaction, a script and a blocking pop).
"""
import contextlib
import sys

from kiwi.applications import Application, require_debian, require_npm_packages, source
from kiwi.check import eventually, expect_equal, run, run_cases
from kiwi.cluster import Cluster

DRIVERS = {
    "redis-py": [sys.executable, source("driver.py")],
    "ioredis": ["node", source("driver.js"), "ioredis"],
    "node-redis": ["node", source("driver.js"), "node-redis"],
    "ruby-redis": ["ruby", source("driver.rb")],
    "php-redis": ["php", source("driver.php")],
}
FORWARD = ["--follower-mode", "forward"]


@contextlib.contextmanager
def drivers(mode, nodes, names=DRIVERS):
    ports = [str(node.redis_port) for node in nodes]
    with contextlib.ExitStack() as stack:
        yield {name: stack.enter_context(Application([*DRIVERS[name], mode, *ports])) for name in names}


def plain_clients_work_on_every_node(_options):
    with Cluster(3, extra=FORWARD) as cluster:
        for node in cluster.nodes:
            with drivers("plain", [node]) as clients:
                for name, client in clients.items():
                    expect_equal(client.call(f"exercise {name}"), [[2, 1], "2", "a"], f"{name} at node {node.id}")


def plain_clients_see_no_error_in_a_failover(_options):
    with Cluster(3, extra=FORWARD) as cluster, drivers("plain", cluster.followers()[:1]) as clients:
        for name, client in clients.items():
            expect_equal(client.call(f"incr {name}"), 1, name)
        cluster.wait_leader().kill9()
        for name, client in clients.items():
            client.send(f"incr {name}")
        for name, client in clients.items():
            expect_equal(client.read(), 2, f"{name} during the election")


def recover_while_the_old_leader_is_down(mode, names):
    with Cluster(3, extra=FORWARD) as cluster, drivers(mode, cluster.nodes, names) as clients:
        for name, client in clients.items():
            expect_equal(client.call(f"incr {name}"), 1, name)
        cluster.wait_leader().kill9()
        for name, client in clients.items():
            eventually(30.0, f"{name} writes again", lambda: client.call(f"incr {name}") > 1)


def sentinel_clients_recover(_options):
    recover_while_the_old_leader_is_down("sentinel", DRIVERS)


def cluster_clients_recover(_options):
    recover_while_the_old_leader_is_down("cluster", ["ioredis", "ruby-redis"])


def main(options):
    require_debian("ruby-redis")
    require_debian("php-redis")
    require_npm_packages()
    run_cases(options, [plain_clients_work_on_every_node, plain_clients_see_no_error_in_a_failover,
                        sentinel_clients_recover, cluster_clients_recover])


if __name__ == "__main__":
    run(main)
