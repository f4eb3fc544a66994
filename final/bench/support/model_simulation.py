"""Runs the model's workloads on one simulated cluster, which is a process of model/model_bench.c."""
import json
import operator
import subprocess
import sys
from typing import Any, NamedTuple

from cairntest import processes
from support import model_workloads as workloads
from support.model_workloads import CONNECTIONS_PER_NODE, QUERIES, TRANSACTIONS, check

WORK = "block", "put", "lookup", "system call", "sync"  # enum work_kind in model/meter.h
# A profile of a node gives RocksDB a quarter of a transaction's user time, which these figures reproduce.
BLOCKS_PER_PUT, BLOCKS_PER_LOOKUP = 1400, 2200
CONNECTIONS_MIN = 9 * CONNECTIONS_PER_NODE  # a cluster with fewer runs as many transactions as one with so many
QUERY_RUNS = 3  # the first ones fill the caches


class Prices(NamedTuple):
    """In nanoseconds. A query runs tight loops, whose blocks are much cheaper than a transaction's."""
    block: float
    query_block: float
    system_call: float
    sync: float

    def of_work(self, workload: str) -> list[float]:
        """In the order of WORK."""
        return [self.query_block if workload in QUERIES else self.block, BLOCKS_PER_PUT * self.block,
                BLOCKS_PER_LOOKUP * self.block, self.system_call, self.sync]


class Measurement(NamedTuple):
    """All but the rate are for one transaction or query."""
    per_second: float
    cpu_us: list[float]  # by node
    work: dict[str, float]  # by kind, in all nodes
    frames: float
    log_entries: float


def measurement(reply: dict[str, Any], prices_ns: list[float]) -> Measurement:
    operations, nodes = reply["operations"], reply["work"]
    return Measurement(1e9 * operations / reply["elapsed_ns"],
                       [sum(map(operator.mul, counts, prices_ns)) / 1000 / operations for counts in nodes],
                       {kind: sum(counts) / operations for kind, counts in zip(WORK, zip(*nodes))},
                       reply["cairn_rpc_frames_out_total"] / operations,
                       reply["cairn_raft_proposals_total"] / operations)


class Simulation:
    def __init__(self, process: "subprocess.Popen[str]", nodes: int, rows: int) -> None:
        self.process, self.nodes, self.rows, self.updated = process, nodes, rows, 0

    def ask(self, command: str) -> dict[str, Any]:
        assert self.process.stdin and self.process.stdout
        print(command, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line.endswith("\n"):
            sys.exit(f"bench: the simulation of {self.nodes} nodes failed at: {command}")
        reply: dict[str, Any] = json.loads(line)
        return reply | {"rows": reply["rows"].split(";")[:-1]}

    def load(self) -> None:
        """Ranges are placed while they are empty, which is much cheaper than to move their rows."""
        for statements in workloads.SCHEMA, workloads.inserts(self.rows):
            for statement in statements:
                self.ask(f"sql {statement}")
            self.ask("settle")

    def query(self, name: str) -> dict[str, Any]:
        self.ask("settle")  # earlier transactions are still writing their decisions
        for _ in range(QUERY_RUNS):
            reply = self.ask(f"query {QUERIES[name]}")
            check(name, reply["rows"], workloads.answer(name, self.rows))
        return reply

    def transact(self, name: str) -> dict[str, Any]:
        transaction, half = TRANSACTIONS[name], self.rows // 2
        count = transaction.per_connection * max(CONNECTIONS_MIN, self.nodes * CONNECTIONS_PER_NODE)
        reply = self.ask(f"saturate {count} {half} {transaction.script.format(half=half)}")
        check(f"the rows of {name}", reply["single_row_results"],
              reply["transactions"] * (transaction.rows_read + transaction.rows_updated))
        self.updated += reply["transactions"] * transaction.rows_updated
        return reply

    def measure(self, name: str, prices: Prices) -> Measurement:
        self.ask(f"prices {' '.join(map(str, prices.of_work(name)))}")
        return measurement(self.query(name) if name in QUERIES else self.transact(name), prices.of_work(name))


def simulate(nodes: int, seed: int, names: list[str], rows: int, prices: Prices,
             saturated: bool = True) -> dict[str, Measurement]:
    """Unless they are `saturated`, three nodes keep their leaders together."""
    arguments = nodes, CONNECTIONS_PER_NODE, seed, int(saturated)
    with processes.spawn([f"{processes.BUILD}/bench/model_bench", *map(str, arguments)], text=True,
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        simulation = Simulation(process, nodes, rows)
        simulation.load()
        # The queries come last, because the transactions would use the row cache that they fill.
        found = {name: simulation.measure(name, prices) for name in workloads.WORKLOADS if name in names}
        check("the stored changes", simulation.ask(f"sql {workloads.CHANGES}")["rows"], [str(simulation.updated)])
    return found
