"""One run of one cell on one server: what the clients saw and what the server spent."""
import json
import os
import re
import subprocess
import time

import machine
from kiwi.bulk import set_many
from servers import usage

KEYS = 100_000
WARM_UP_SECONDS = 0.5
IDLE_CORES = 0.15  # all servers together; heartbeats and ticks of four idle nodes take half of that
BENCHMARK_FIELDS = ("rps", "avg", "min", "p50", "p95", "p99", "max")


def settle(servers, limit_s=20.0):
    """Waits, no longer than the limit, until no server works on what an earlier run left (flushes, merges), then has
    the disk take what the system still holds back. So a cell measures itself, whatever came before it."""
    pids = [pid for server in servers for pid in server.pids()]
    end = time.monotonic() + limit_s
    busy = True
    while busy and time.monotonic() < end:
        before = usage(pids)["cpu_seconds"]
        time.sleep(0.25)
        busy = usage(pids)["cpu_seconds"] - before > 0.25 * IDLE_CORES
    os.sync()


def fill(server, value_bytes):
    """Gives every key of both load generators a value of this size, so that a GET finds what its cell says."""
    set_many(server.port(), (f"key:{number:012}" for number in range(KEYS)), value_bytes)


def by_value_size(cells):
    """Size -> its cells, both in the order given."""
    return {size: [cell for cell in cells if cell.value_bytes == size] for size in (cell.value_bytes for cell in cells)}


def load(program, server, cell, seconds, seed, warm_up=WARM_UP_SECONDS):
    """What kiwi-load saw."""
    done = subprocess.run(
        [program, "--port", str(server.port()), "--what", cell.what, "--clients", str(cell.clients), "--pipeline",
         str(cell.pipeline), "--value-bytes", str(cell.value_bytes), "--seconds", str(seconds), "--warm-up", str(warm_up),
         "--keys", str(KEYS), "--seed", str(seed)],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, timeout=seconds + 60, check=False)
    if done.returncode != 0:
        raise SystemExit(f"kiwi-load failed on {server.name} in {cell.title}")
    seen = json.loads(done.stdout)
    if seen["errors"]:
        raise SystemExit(f"{server.name} answered errors in {cell.title}: {seen['errors']}")
    return seen


def one_run(program, server, cell, seconds, seed):
    """By kiwi-load. Rates a second, latencies in microseconds."""
    before, syncs, flushes = usage(server.pids()), server.syncs(), machine.disk_flushes()
    seen = load(program, server, cell, seconds, seed)
    after, syncs_after, flushes_after = usage(server.pids()), server.syncs(), machine.disk_flushes()
    # The processes are looked at around the whole run; its warm-up counts as the rest does.
    operations = seen["rate"] * (seen["seconds"] + WARM_UP_SECONDS)
    sets = operations * {"set": 1.0, "get": 0.0, "mix": 0.2}[cell.what]
    latency = seen["latency_us"]
    return {
        "rate": seen["rate"], "p50": latency["p50"], "p99": latency["p99"], "p999": latency["p999"],
        "cpu_us": 1e6 * (after["cpu_seconds"] - before["cpu_seconds"]) / operations,
        "switches": (after["switches"] - before["switches"]) / operations,
        "rss_mb": after["rss_bytes"] / 1e6,
        "syncs": None if syncs is None or not sets else (syncs_after - syncs) / sets,
        "flushes": None if flushes is None or not sets else (flushes_after - flushes) / sets,
        "write_amplification":
            (after["written_bytes"] - before["written_bytes"]) / (sets * (cell.value_bytes + 16)) if sets else None}


def redis_benchmark(server, cell, requests):
    """The same by redis-benchmark: the tool that everybody has. Rate and P50, P99 in microseconds."""
    done = subprocess.run(
        ["redis-benchmark", "-p", str(server.port()), "-t", cell.what, "-n", str(requests), "-c", str(cell.clients), "-P",
         str(cell.pipeline), "-d", str(cell.value_bytes), "-r", str(KEYS), "--csv"], stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300, check=False)
    row = re.search(r'^"' + cell.what + r'",(.*)$', done.stdout.decode(), re.MULTILINE | re.IGNORECASE)
    if done.returncode != 0 or not row:
        raise SystemExit(f"redis-benchmark failed on {server.name}:\n{done.stdout.decode()[-2000:]}")
    fields = dict(zip(BENCHMARK_FIELDS, (float(x.strip('"')) for x in row.group(1).split(","))))
    return {"rate": fields["rps"], "p50": 1000 * fields["p50"], "p99": 1000 * fields["p99"]}
