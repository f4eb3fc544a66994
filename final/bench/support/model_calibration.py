"""Fits the model's prices to the CPU time of real nodes, and measures how far the model is from them.

Only one node's times are fitted. The figures for three nodes are predictions.
"""
import os
import statistics
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cairntest import processes
from support import model_workloads as workloads
from support import peer_servers as servers
from support.model_simulation import BLOCKS_PER_LOOKUP, BLOCKS_PER_PUT, Measurement, Prices, simulate
from support.model_workloads import CONNECTIONS_PER_NODE, QUERIES, TRANSACTIONS, WORKLOADS
from support.peer_report import Results
from support.peer_servers import Server, cairn_column, number

SIZES, SYNCS, PAGE_BYTES = (1, 3), 500, 4096


class Cost(NamedTuple):
    """The CPU time of one transaction or query on the busiest node."""
    user_us: float
    system_us: float


def pgbench(node: Server, script: str, connections: int, seconds: int) -> int:
    text = node.client("pgbench", "-n", "-f", "-", "-c", connections, "-T", seconds, stdin=script)
    return int(number(r"actually processed: (\d+)", text))


def run_workload(server: Server, leader: Server, name: str, rows: int, seconds: int) -> int:
    """Returns the number of transactions or queries. The clients connect where those of the model do."""
    if name in QUERIES:
        return pgbench(leader, QUERIES[name], 1, seconds)
    half = rows // 2
    script = "".join(f"\\set id random(1, {half})\n{statement};\n"
                     for statement in TRANSACTIONS[name].script.format(half=half).split(";"))
    with ThreadPoolExecutor(len(server.ports)) as pool:
        return sum(pool.map(lambda port: pgbench(Server("", [port], []), script, CONNECTIONS_PER_NODE, seconds),
                            server.ports))


def measure(server: Server, name: str, rows: int, seconds: int) -> tuple[Cost, int]:
    """Also returns the number of rows that were updated."""
    with server.one_node(leads=True) as leader:
        if name in QUERIES:
            workloads.check(name, leader.sql(QUERIES[name]).splitlines(), workloads.answer(name, rows))
        server.await_idle()
        before = server.cpu_times_s()
        count = run_workload(server, leader, name, rows, seconds)
        costs = [Cost(*(1e6 * (now - then) / count for now, then in zip(*times)))
                 for times in zip(server.cpu_times_s(), before)]
    return max(costs, key=sum), count * TRANSACTIONS[name].rows_updated if name in TRANSACTIONS else 0


def median_cost(costs: list[Cost]) -> Cost:
    return Cost(statistics.median(each.user_us for each in costs), statistics.median(each.system_us for each in costs))


def measure_real_nodes(options: Namespace) -> dict[int, dict[str, Cost]]:
    """The median cost of each workload, by the number of nodes. The clusters take turns."""
    costs: dict[int, dict[str, list[Cost]]] = {nodes: {name: [] for name in WORKLOADS} for nodes in SIZES}
    updated = dict.fromkeys(SIZES, 0)
    with servers.cairn(1) as one, servers.cairn(3) as three:
        for server in one, three:
            server.sql(";".join(workloads.SCHEMA + workloads.inserts(options.rows)))
            server.await_placement()
        for name in [*TRANSACTIONS] * options.rounds + [*QUERIES] * options.rounds:
            for nodes, server in zip(SIZES, (one, three)):
                cost, changes = measure(server, name, options.rows, options.seconds)
                print(f"  {server.column}: {name}: {cost.user_us:,.0f} µs in the node, {cost.system_us:,.0f} µs in "
                      "the kernel", flush=True)
                costs[nodes][name].append(cost)
                updated[nodes] += changes
        for nodes, server in zip(SIZES, (one, three)):
            server.expect(workloads.CHANGES, updated[nodes])
    return {nodes: {name: median_cost(rounds) for name, rounds in found.items()}
            for nodes, found in costs.items()}


def sync_cpu_ns() -> float:
    """The CPU time of writing a page of a file and syncing it."""
    with open(f"{processes.temporary_directory()}/log", "wb", buffering=0) as file:
        file.write(bytes(SYNCS * PAGE_BYTES))
        os.fsync(file)
        start_ns = time.thread_time_ns()
        for page in range(SYNCS):
            os.pwrite(file.fileno(), bytes(PAGE_BYTES), page * PAGE_BYTES)
            os.fdatasync(file)
        return (time.thread_time_ns() - start_ns) / SYNCS


def fitted_prices(simulated: dict[str, Measurement], real: dict[str, Cost], sync_ns: float) -> Prices:
    """Each price is measured time divided by counted work, averaged over the workloads."""
    blocks, calls = [], []
    for name in TRANSACTIONS:
        work, cost = simulated[name].work, real[name]
        engine_blocks = BLOCKS_PER_PUT * work["put"] + BLOCKS_PER_LOOKUP * work["lookup"]
        blocks.append(1000 * cost.user_us / (work["block"] + engine_blocks))
        calls.append(max(0, 1000 * cost.system_us - sync_ns * work["sync"]) / work["system call"])
    query_blocks = [1000 * sum(real[name]) / simulated[name].work["block"] for name in QUERIES]
    return Prices(*(float(f"{statistics.mean(each):.3g}") for each in (blocks, query_blocks, calls, [sync_ns])))


def calibrate(options: Namespace, prices: Prices) -> tuple[Prices, Results]:
    """Returns new prices, and the model's errors with them: by how much its capacity exceeds the real one, in percent.

    The old prices serve to count the work. They affect its amount only a little, through the size of batches.
    Real nodes that share a machine do not stay saturated, and keep their leaders together. So do these simulated ones.
    """
    real = measure_real_nodes(options)
    prices = fitted_prices(simulate(1, 1, WORKLOADS, options.rows, prices), real[1], sync_cpu_ns())
    with ThreadPoolExecutor() as pool:
        runs = pool.map(lambda nodes: simulate(nodes, 1, WORKLOADS, options.rows, prices, saturated=False), SIZES)
    return prices, {cairn_column(nodes): {name: round(100 * (sum(real[nodes][name]) / max(each.cpu_us) - 1))
                                          for name, each in simulated.items()} for nodes, simulated in zip(SIZES, runs)}
