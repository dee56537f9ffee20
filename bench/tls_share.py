"""The share of its plain throughput that a server keeps with TLS: three Kiwi nodes with mutual TLS on both ports, and
one Redis that syncs every write. By redis-benchmark with 50 connections, the servers interleaved. Prints Markdown."""
import argparse
import contextlib
import os
import statistics
import sys

from data_types import STRINGS, benchmark

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "integration"))
from kiwi.cluster import Cluster  # type: ignore[import]  # noqa: E402
from kiwi.process import free_port  # type: ignore[import]  # noqa: E402
from kiwi.redis_reference import RedisReference  # type: ignore[import]  # noqa: E402
from kiwi.tls import temporary_pki  # type: ignore[import]  # noqa: E402


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=80_000, help="of one run, whose time includes 50 handshakes")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        pki = stack.enter_context(temporary_pki())
        tls_port = free_port()
        redis = stack.enter_context(RedisReference("--appendonly", "yes", "--appendfsync", "always",
                                                   "--tls-port", str(tls_port), *pki.node.flags(),
                                                   "--tls-ca-cert-file", pki.clients_ca.cert))
        plain, secured = stack.enter_context(Cluster(3)), stack.enter_context(pki.cluster(3))
        ports = {"Redis": (redis.redis_port, tls_port),
                 "Kiwi": (plain.wait_leader().redis_port, secured.wait_leader().redis_port)}
        print("| command | server | plain, requests/s | TLS, requests/s | share | range |")
        print("|---|---|---:|---:|---:|---|")
        for command in STRINGS:
            rounds = [{name: (benchmark(without, command, options.requests)[0],
                              benchmark(with_tls, command, options.requests, flags=pki.client_flags())[0])
                       for name, (without, with_tls) in ports.items()} for _ in range(options.rounds)]
            for name in ports:
                plain_rates, tls_rates = zip(*(rates[name] for rates in rounds))
                shares = [rates[name][1] / rates[name][0] for rates in rounds]
                print(f"| {command.split()[0]} | {name} | {statistics.median(plain_rates):,.0f} | "
                      f"{statistics.median(tls_rates):,.0f} | {statistics.median(shares):.2f} | "
                      f"{min(shares):.2f} to {max(shares):.2f} |", flush=True)


if __name__ == "__main__":
    main()
