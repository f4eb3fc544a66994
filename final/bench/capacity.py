"""The capacity of clusters of several sizes: transactions per CPU-second of the busiest node.

That is the rate which the cluster would reach with one core for each node. Nodes that share cores are not saturated,
so it understates large clusters and does not repeat well. Use it to check model.py against real processes.
"""
import math
import time
from argparse import Namespace
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from typing import Callable

import tpcc
from support import peer_servers as servers
from support import peer_report
from support.peer_report import Results, two_digits
from support.peer_servers import Samples, Server, number

CONNECTIONS_PER_NODE, NODES_PER_WAREHOUSE, RUNS_MAX = 32, 3, 3
# Small ranges let a little data spread over all nodes.
RANGE_KIB_PER_SCALE, TPCC_RANGE_MIB = 400, 16
READ, WRITE, TWO_RANGES, SIMPLE_UPDATE, TPCC = "read", "write", "two-range", "simple-update", "TPC-C"
# \gset fails unless there is exactly one row. Half of the table is larger than a range.
SCRIPTS = {
    READ: r"""\set id random(1, 100000 * :scale)
SELECT abalance FROM pgbench_accounts WHERE aid = :id \gset
""",
    WRITE: r"""\set id random(1, 100000 * :scale)
UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :id;
""",
    TWO_RANGES: r"""\set id random(1, 50000 * :scale)
\set other :id + 50000 * :scale
BEGIN;
UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :id;
UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :other;
COMMIT;
""",
    SIMPLE_UPDATE: SIMPLE_UPDATE}  # built into pgbench
CPU, SHARE = "CPU, µs", "share"
COUNTERS = {"frames": "rpc_frames_out", "log entries": "raft_proposals", "syncs": "wal_syncs"}

Client = Callable[[Server, int], int]  # works through one node for some seconds, and returns its transactions


def start_clients(pool: ThreadPoolExecutor, server: Server, client: Client, seconds: int) -> list[Future[int]]:
    return [pool.submit(client, Server(server.column, [port], []), seconds) for port in server.ports]


def adapt(server: Server, client: Client, options: Namespace) -> int:
    """Loads a cluster until it stops splitting and moving ranges because of the load. Returns the transactions."""
    transactions = 0
    for _ in range(RUNS_MAX if options.adapt_seconds and len(server.ports) > 1 else 0):
        changes = server.range_changes()
        with ThreadPoolExecutor(len(server.ports)) as pool:
            transactions += sum(run.result() for run in start_clients(pool, server, client, options.adapt_seconds))
        if server.range_changes() == changes:
            break
    return transactions


def sample(server: Server, client: Client, options: Namespace) -> tuple[int, dict[str, float], list[float]]:
    """Runs a client at every node, and returns the transactions, and the counters and nodes' CPU seconds for each.

    CPU time is sampled after the warm-up, so that connecting is free. The counters cover the whole run, because a
    short sample may see transactions begin but not commit.
    """
    first = server.counters()
    with ThreadPoolExecutor(len(server.ports)) as pool:
        runs = start_clients(pool, server, client, options.warm_seconds + options.seconds)
        time.sleep(options.warm_seconds)
        used, counted = server.cpu_s(), server.counters()
        time.sleep(options.seconds)
        cpu_s, counts = [now - then for now, then in zip(server.cpu_s(), used)], server.counters() - counted
    total = sum(run.result() for run in runs)
    whole = server.counters() - first
    sampled = total * counts["sql_statements"] / whole["sql_statements"]
    return total, {name: whole[key] / total for name, key in COUNTERS.items()}, [each / sampled for each in cpu_s]


def measure(server: Server, workload: str, client: Client, options: Namespace) -> int:
    """Records the workload's figures, and returns its transactions. A run that splits or moves ranges is repeated."""
    transactions = 0
    for _ in range(RUNS_MAX):
        changes = server.range_changes()
        total, figures, cpu_s = sample(server, client, options)
        transactions += total
        if server.range_changes() == changes:
            break
    else:
        server.samples.unsettled += 1
    figures[CPU] = 1e6 * sum(cpu_s)
    figures |= {f"{SHARE} {rank}": 100 * each / sum(cpu_s) for rank, each in enumerate(sorted(cpu_s, reverse=True))}
    server.samples.add(server.column, {workload: 1 / max(cpu_s)})
    server.samples.keep(server.column, {f"{workload}: {name}": value for name, value in figures.items()})
    server.await_idle()
    return transactions


def run_pgbench(script: str, scale: int, node: Server, seconds: int) -> int:
    source = ["-f", "-", "-s", scale] if "\n" in script else ["-b", script]
    text = node.client("pgbench", "-n", *source, "-M", "prepared", "-c", CONNECTIONS_PER_NODE, "-T", seconds,
                       stdin=script)
    return int(number(r"actually processed: (\d+)", text))


def pgbench_workloads(samples: Samples, options: Namespace) -> None:
    for nodes in options.nodes:
        scale = math.ceil(nodes * options.scale / 10)
        with servers.cairn(1, f"--range-size={RANGE_KIB_PER_SCALE * options.scale}K") as server:
            server.samples = samples
            server.client("pgbench", "-i", "-q", "-I", "dtpg", "-s", scale)  # keys first: no rewrite
            server.grow(nodes)
            clients = {name: partial(run_pgbench, SCRIPTS[name], scale) for name in options.workloads}
            last = options.workloads[-1]
            done = Counter({last: adapt(server, clients[last], options)})
            for name, client in clients.items():
                done[name] += measure(server, name, client, options)
            deltas = int(server.sql("SELECT coalesce(sum(delta), 0) FROM pgbench_history"))
            server.expect("SELECT count(*) FROM pgbench_history", done[SIMPLE_UPDATE])
            server.expect("SELECT count(*), sum(abalance) FROM pgbench_accounts",
                          f"{100000 * scale}|{done[WRITE] + 2 * done[TWO_RANGES] + deltas}")


def run_tpcc(warehouses: int, node: Server, seconds: int) -> int:
    return tpcc.run(node, warehouses, seconds)[1]


def tpcc_workload(samples: Samples, options: Namespace) -> None:
    sizes = {nodes: math.ceil(nodes / NODES_PER_WAREHOUSE) for nodes in options.nodes}
    for loading in list(map(tpcc.backup, sizes.values())):  # all at once, and before anything is measured
        loading.result()
    for nodes, warehouses in sizes.items():
        with servers.cairn(1, f"--range-size={TPCC_RANGE_MIB}M") as server:
            server.samples = samples
            tpcc.restore(server, warehouses)
            before = tpcc.stored(server)
            server.grow(nodes)
            client = partial(run_tpcc, warehouses)
            tpcc.check_stored(server, before, adapt(server, client, options) + measure(server, TPCC, client, options))
            tpcc.check(server, warehouses)


def capacities(results: Results) -> Results:
    return {column: {measure: value for measure, value in figures.items() if ":" not in measure}
            for column, figures in results.items()}


def cost_table(results: Results) -> str:
    """What a transaction costs in the whole cluster, and how the nodes share the CPU time."""
    rows = [["per transaction", "nodes", CPU, *COUNTERS, "shares of the CPU, %"]]
    for workload in peer_report.measures(capacities(results)):
        for figures in results.values():
            shares = [f"{value:.0f}" for name, value in figures.items() if name.startswith(f"{workload}: {SHARE}")]
            costs = [two_digits(round(figures[f"{workload}: {name}"], 2)) for name in (CPU, *COUNTERS)]
            rows.append([workload, str(len(shares)), *costs, " ".join(shares)])
    return peer_report.markdown(rows)
