"""The throughput of real, saturated nodes, each on an emulated machine (tests/database/cluster/slow_machine.c).

Rates are for a second of the nodes' slow clocks. final/docs/benchmarks.md states what the emulation leaves out.
"""
import contextlib
import os
import shutil
import struct
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Iterator

from cairntest import etcd_tools, processes
from capacity import Client, start_clients
from engines import ROOT
from ranges import first_number
from support import peer_servers as servers
from support.model_workloads import SHARDS
from support.peer_servers import Samples, Server, number

SLOWDOWN, CONNECTIONS_PER_NODE, ROWS = 20, 64, 54000
CPU_CLOCKS = 2, 3  # among Linux's clock IDs 0 to 7
# \gset fails unless there is exactly one row.
STATEMENTS = {"read": r"SELECT v FROM t WHERE id = :id \gset", "write": "UPDATE t SET v = v + 1 WHERE id = :id;"}


@contextlib.contextmanager
def emulated_cluster(nodes: int) -> Iterator[Server]:
    """Its nodes run at full speed until slow_down."""
    cluster = processes.Cluster(1, ["--cache=128M", *(["--leaders-apart"] if nodes <= 3 else [])], room=nodes)
    library, slow_from = Path(cluster.directory, "slow_machine.so"), Path(cluster.directory, "slow_from")
    servers.call(*(os.environ.get("CC") or "cc").split(),
                 "-O2", "-D_GNU_SOURCE", f"-DSLOWDOWN={SLOWDOWN}", "-fPIC", "-shared",
                 "-o", library, f"{ROOT}/tests/database/cluster/slow_machine.c", "-ldl")
    slow_from.write_bytes(bytes(64))
    env = os.environ | {"LD_PRELOAD": str(library), "SLOW_FROM": str(slow_from)}
    cluster[1].start(env=env)
    with cluster:
        for _ in range(1, nodes):
            cluster.add(env=env)
        yield Server(servers.cairn_column(nodes), etcd_tools.ports_of(cluster), cluster.pids(), cluster)
    shutil.rmtree(cluster.directory)


def slow_down(cluster: processes.Cluster) -> None:
    """The clocks change their rate 0.1 s from now, so that none goes backwards."""
    times_ns = [0 if clock in CPU_CLOCKS else time.clock_gettime_ns(clock) + 10**8 for clock in range(8)]
    with open(Path(cluster.directory, "slow_from"), "r+b") as file:
        file.write(struct.pack("8q", *times_ns))


def spread_leaders(cluster: processes.Cluster) -> None:
    """Three saturated nodes do this themselves, but in slow motion it takes them minutes."""
    for index, row in enumerate(cluster.ranges()):
        transfer = partial(cluster.cairn, "range", "transfer", row["range"], str(index % 3 + 1))
        processes.until(f"range {row['range']} has its leader", lambda: transfer()[0] == 0)


def run_pgbench(statement: str, node: Server, seconds: int) -> int:
    text = node.client("pgbench", "-n", "-f", "-", "-M", "prepared", "-c", CONNECTIONS_PER_NODE, "-T", seconds,
                       stdin=f"\\set id random(1, {ROWS})\n{statement}\n")
    return int(number(r"actually processed: (\d+)", text))


def loop_times_s(server: Server) -> list[float]:
    return [first_number(Path(f"/proc/{pid}/task/{pid}/schedstat")) / 1e9 for pid in server.pids]


def loop_calls(server: Server) -> float:
    """How often the event loops have called read and write."""
    texts = [Path(f"/proc/{pid}/task/{pid}/io").read_text() for pid in server.pids]
    return sum(number(r"syscr: (\d+)", text) + number(r"syscw: (\d+)", text) for text in texts)


def measure(server: Server, workload: str, client: Client, options: Namespace) -> int:
    """Samples the middle of a run, when all clients are connected. Returns the transactions of the whole run."""
    first = server.counters()
    with ThreadPoolExecutor(len(server.ports)) as pool:
        runs = start_clients(pool, server, client, 2 * options.warm_seconds + options.seconds + 1)
        time.sleep(2 * options.warm_seconds)
        began, used_s, called, counted = time.monotonic(), loop_times_s(server), loop_calls(server), server.counters()
        time.sleep(options.seconds)
        emulated_s = (time.monotonic() - began) / SLOWDOWN
        busy = [100 * (now - then) / emulated_s for now, then in zip(loop_times_s(server), used_s)]
        calls, counts = loop_calls(server) - called, server.counters() - counted
    if max(busy) > 150:
        sys.exit(f"bench: the nodes did not slow down; an event loop was {max(busy):.0f} % busy")
    if counts["sql_statements"] == 0:
        sys.exit("bench: no statement ran during the sample; use more --seconds, or an idle machine")
    total = sum(run.result() for run in runs)
    sampled = total * counts["sql_statements"] / (server.counters() - first)["sql_statements"]
    server.samples.add(server.column, {f"{workload}s per second": sampled / emulated_s,
                                       f"{workload}s: socket calls for each": calls / sampled,
                                       f"{workload}s: event loops busy, %": sum(busy) / len(busy)})
    return total


def run(samples: Samples, options: Namespace) -> None:
    clients = {name: partial(run_pgbench, text) for name, text in STATEMENTS.items()}
    for nodes in options.nodes:
        with emulated_cluster(nodes) as server:
            server.samples = samples
            server.sql(f"CREATE TABLE t (id int PRIMARY KEY, v int) WITH (hash_shards = {SHARDS});"
                       f"INSERT INTO t SELECT n, 0 FROM generate_series(1, {ROWS}) n")
            server.settle()
            if nodes == 3:
                spread_leaders(server.cluster)
            slow_down(server.cluster)
            done = {name: measure(server, name, client, options) for name, client in clients.items()}
            server.expect("SELECT count(*), sum(v) FROM t", f"{ROWS}|{done['write']}")
