"""Five minutes of TPC-B on more data than fits in the cache: a part of peers.py."""
import statistics
from argparse import Namespace
from collections import Counter
from pathlib import Path

from cairntest.processes import temporary_directory
from support.peer_servers import Server
from support.peer_workloads import CONNECTIONS, pgbench_check, pgbench_load, pgbench_text, rate_and_count

SECONDS, CACHE_MIB = 300, 64
SCALE_FACTOR = 3  # three million accounts of 96 bytes, over four times the cache


def per_second(ends_s: list[float], seconds: int) -> list[int]:
    """The transactions that ended in each second of the run."""
    counts = Counter(map(int, ends_s))
    return [counts[second] for second in range(seconds)]


def tpcb(server: Server, options: Namespace) -> None:
    scale, seconds = SCALE_FACTOR * options.scale, options.sustained_seconds
    pgbench_load(server, scale)
    server.settle()
    directory = Path(temporary_directory())
    with server.one_node(leads=True) as node:
        # The extra second keeps the end of the run out of the last one that is counted.
        text = pgbench_text(node, "tpcb-like", seconds + 1, CONNECTIONS, "--log", f"--log-prefix={directory}/log")
    pgbench_check(server, scale, rate_and_count(text)[1], 0)
    latencies_ms, ends_s = [], []
    for log in directory.iterdir():
        for line in log.read_text().splitlines():
            _, _, latency_us, _, epoch_s, fraction_us = map(int, line.split())
            latencies_ms.append(latency_us / 1000)
            ends_s.append(epoch_s + fraction_us / 1e6)
    start_s = min(ends_s)
    rates = per_second([end_s - start_s for end_s in ends_s], seconds)
    mean, fifth = statistics.mean(rates), max(1, seconds // 5)
    server.samples.series[server.column] = " ".join(map(str, rates))
    server.samples.add(server.column, {
        "transactions per second": mean,
        "last fifth of the run, % of the first": 100 * sum(rates[-fifth:]) / sum(rates[:fifth]),
        "worst second, % of the mean": 100 * min(rates) / mean,
        "latency, 99th percentile, ms": statistics.quantiles(latencies_ms, n=100)[-1],
        "slowest transaction, ms": max(latencies_ms)})
