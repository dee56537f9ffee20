"""Latency in round trips between nodes that are 10 ms apart, for 20 clients that pause at random."""
import concurrent.futures
import os
import random
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "integration"))
from kiwi.client import Connection  # type: ignore[import]  # noqa: E402
from kiwi.cluster import Cluster  # type: ignore[import]  # noqa: E402
from kiwi.link import Link  # type: ignore[import]  # noqa: E402

ONE_WAY_SECONDS = 0.005
CLIENTS = 20
LONGEST_PAUSE_SECONDS = 0.040


def client(host: str, port: int, command: list[str], seconds: float, seed: int) -> list[float]:
    pauses, latencies = random.Random(seed), []
    end = time.monotonic() + seconds
    with Connection(port, host=host) as connection:
        while time.monotonic() < end:
            time.sleep(pauses.uniform(0, LONGEST_PAUSE_SECONDS))
            begin = time.monotonic()
            reply = connection.call(*command)
            latencies.append(time.monotonic() - begin)
            if reply not in ("OK", "PONG", b"value"):
                raise RuntimeError(f"{command[0]} answered {reply!r}")
    return latencies


def one_round(host: str, port: int, command: list[str], seconds: float) -> float:
    """The mean latency, in units of a PING that passes a link of the same delay meanwhile: timers run late."""
    with concurrent.futures.ThreadPoolExecutor(CLIENTS + 1) as threads:
        pings = threads.submit(client, "127.0.0.1", port, ["PING"], seconds, CLIENTS)
        clients = [threads.submit(client, host, port, command, seconds, seed) for seed in range(CLIENTS)]
        return statistics.mean(value for each in clients for value in each.result()) / statistics.mean(pings.result())


def round_trips(program: str, rounds: int, seconds: float) -> dict[str, list[float]]:
    with Cluster(3, start=False, links=True) as cluster:
        for node in cluster.nodes:
            node.program, node.link.delay = program, ONE_WAY_SECONDS
        cluster.start()
        leader = cluster.wait_leader()
        link = Link(leader.redis_port, leader.host, ONE_WAY_SECONDS).start()
        try:
            # In a process of their own, the clients do not keep the links from Python's lock.
            with concurrent.futures.ProcessPoolExecutor(1) as process:
                address = (leader.host, leader.redis_port)
                return {command[0]: [process.submit(one_round, *address, command, seconds).result()
                                     for _ in range(rounds)] for command in (["SET", "key", "value"], ["GET", "key"])}
        finally:
            link.close()
