"""What was measured, as Markdown."""
import dataclasses
import statistics

from cells import BESIDE_ETCD, FLOOR_LARGE_VALUES, FLOORS, FLOORS_ALONE, GOAL_ALONE, GOALS


def median(runs, field):
    values = [run[field] for run in runs if run.get(field) is not None]
    return statistics.median(values) if values else None


def ratios(runs, reference):
    """Of each round: what the machine does besides touches both."""
    return [a["rate"] / b["rate"] for a, b in zip(runs, reference)]


def ratio(runs, reference):
    return statistics.median(ratios(runs, reference))


def number(value, digits=0):
    return "" if value is None else f"{value:,.{digits}f}"


def table(head, rows):
    lines = ["| " + " | ".join(head) + " |", "|" + "---|" * len(head)]
    return "\n".join(lines + ["| " + " | ".join(row) + " |" for row in rows]) + "\n"


def cells_table(results, servers):
    """results: cell -> server's name -> runs."""
    rows = []
    for cell, by_server in results.items():
        for server in servers:
            runs = by_server[server]
            rows.append([f"{cell.title}, {server}", number(median(runs, "rate")),
                         number(ratio(runs, by_server["redis"]), 2)] +
                        [number(median(runs, field) / 1000, 2) for field in ("p50", "p99", "p999")] +
                        [number(median(runs, "cpu_us"), 1), number(median(runs, "switches"), 2),
                         number(median(runs, "syncs"), 3), number(median(runs, "flushes"), 3),
                         number(median(runs, "write_amplification"), 1), number(median(runs, "rss_mb"))])
    return table(["", "operations/s", "of redis", "P50 ms", "P99 ms", "P99.9 ms", "CPU us/op", "switches/op", "syncs/SET",
                  "disk flushes/SET", "bytes written per byte", "RSS MB"], rows)


def floors_table(results, server="kiwi-3"):
    rows = []
    for cell, by_server in results.items():
        key = (cell.what, cell.clients, cell.pipeline)
        if key in FLOORS and cell.value_bytes == 100 and (server == "kiwi-3" or cell.what == "set"):
            floor, goal = (FLOORS[key], GOALS[key]) if server == "kiwi-3" else (FLOORS_ALONE[cell.pipeline], GOAL_ALONE)
            each = ratios(by_server[server], by_server["redis"])
            got = statistics.median(each)
            rows.append([cell.title, number(median(by_server["redis"], "rate")), number(median(by_server[server], "rate")),
                         number(got, 2), f"{min(each):.2f} to {max(each):.2f}", number(floor, 2), number(goal, 2),
                         "goal" if got >= goal else "floor" if got >= floor else "**missed**"])
    return table(["", "redis", server, "ratio", "single rounds", "floor", "goal", "reached"], rows)


def large_values_table(results, servers):
    """The rate with 1 KiB as a share of that with 100 bytes, without pipelines. Empty where not both were run."""
    rows = []
    for cell, by_server in results.items():
        small = results.get(dataclasses.replace(cell, value_bytes=100))
        if cell.value_bytes == 1024 and cell.pipeline == 1 and small:
            shares = {server: ratio(by_server[server], small[server]) for server in servers}
            rows.append([cell.title] + [number(share, 2) for share in shares.values()] +
                        [number(FLOOR_LARGE_VALUES, 2), "floor" if shares["kiwi-3"] >= FLOOR_LARGE_VALUES else "**missed**"])
    return table(["", *servers, "floor of kiwi-3", "reached"], rows) if rows else ""


def best_beside_etcd(rounds, value_bytes):
    """Of the cells with such values, whatever the clients: medians of the rounds."""
    cells = [cell.title for cell in BESIDE_ETCD if cell.value_bytes == value_bytes]
    etcd, kiwi = (max(statistics.median(run[key][title] for run in rounds) for title in cells) for key in ("puts", "kiwi"))
    return f"{value_bytes} B: {number(etcd)} and {number(kiwi)}/s, {kiwi / etcd:.1f} times"


def whole(report, results, common):
    machine = report["machine"]
    servers = list(next(iter(results.values())))
    text = (f"Taken by `scripts/bench.sh{' --quick' if report['quick'] else ''}`: "
            f"{machine['processor']}, {machine['cores']} cores for servers and clients together, {machine['memory']}, Linux "
            f"{machine['kernel']}. Load before the run: {machine['load_before']:.2f}. "
            f"Stolen by a host meanwhile: {machine['stolen']:.1%} of the cores' time.\n"
            f"fdatasync of 4 KiB appended: median {report['fdatasync_us']['median']} us, P99 {report['fdatasync_us']['p99']} us. "
            f"{report['rounds']} rounds in turns, {report['seconds']} s each; medians. Ratios are medians of each round's.\n"
            "Each run begins when all servers have finished what earlier ones left them to do, or after 20 s.\n"
            "Redis has `appendfsync always` and is one node. CPU, switches and memory are sums over all nodes of a server; "
            "syncs are the leader's; flushes are all that the disk did meanwhile.\n\n")
    if common:
        text += "## By redis-benchmark, three nodes, 100 B\n\n" + floors_table(common) + "\n"
    text += "## By kiwi-load, three nodes, 100 B\n\n" + floors_table(results) + "\n"
    text += "## By kiwi-load, one node, 100 B\n\n" + floors_table(results, "kiwi-1") + "\n"
    if large := large_values_table(results, servers):
        text += "## The rate with 1 KiB, as a share of that with 100 B\n\n" + large + "\n"
        text += "The two sizes of a round are minutes apart.\n\n"
    if report.get("etcd"):
        rounds = report["etcd"]
        text += ("## etcd, and Kiwi with as many connections\n\netcd by `etcdctl check perf --load xl` (1,000 clients, keys of 256 "
                 f"bytes, values of 1 KiB, 60 s): {statistics.median(run['rate'] for run in rounds):,.0f} writes/s (median of "
                 f"{len(rounds)}). That generator takes most of "
                 "a small machine for itself; `h2load` does not.\n\n")
        rows = [[title, number(statistics.median(run["puts"][title] for run in rounds)),
                 number(statistics.median(run["kiwi"][title] for run in rounds)),
                 number(statistics.median(run["kiwi"][title] / run["puts"][title] for run in rounds), 1),
                 number(statistics.median(run["kiwi"][title] / run["rate"] for run in rounds), 1)]
                for title in rounds[0]["kiwi"]]
        text += table(["", "etcd, by h2load", "Kiwi, by kiwi-load", "Kiwi / etcd", "Kiwi / etcd by its own generator"], rows) + "\n"
        text += "Each at its best of these: " + "; ".join(
            best_beside_etcd(rounds, value_bytes) for value_bytes in sorted({cell.value_bytes for cell in BESIDE_ETCD})) + ".\n\n"
    return text + "## All cells, by kiwi-load\n\n" + cells_table(results, servers)
