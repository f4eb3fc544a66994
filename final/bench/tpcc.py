"""TPC-C, as Percona's sysbench-tpcc implements it. TPCC_DIR names a checkout, which is used unchanged.

Its loader inserts rows one batch at a time and sleeps for 30 s. Cairn therefore runs it once for each number of
warehouses, on one node, and every cluster restores a backup of the result.
"""
from __future__ import annotations

import functools
import math
import os
import re
import sys
from argparse import Namespace
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from cairntest import processes
from support import peer_servers as servers
from support.peer_servers import Server, call, number
from support.peer_workloads import Figures, Steps, Task, rate_and_cpu, steady_rates

CHECKOUT = os.environ.get("TPCC_DIR", "")
CHECKS_PER_WAREHOUSE, THREADS = 10, 4
# Every committed new-order adds an order and every payment a row of history. They are 20 of 23 transactions.
STORED = "SELECT (SELECT sum(d_next_o_id) FROM district1) + (SELECT count(*) FROM history1)"
STORED_SHARE_MIN = 0.8

loaders = ThreadPoolExecutor()


def sysbench(server: Server, warehouses: int, *words: str) -> str:
    return server.sysbench("./tpcc.lua", f"--scale={warehouses}", "--trx_level=RC", *words, directory=CHECKOUT)


def prepare(server: Server, warehouses: int) -> None:
    sysbench(server, warehouses, "prepare")
    server.expect("SELECT count(*) FROM stock1", 100000 * warehouses)


def make_backup(path: Path, warehouses: int) -> Path:
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        unfinished = path.with_suffix(f".{os.getpid()}")
        with servers.cairn(1) as server:
            prepare(server, warehouses)
            call(processes.CAIRN, "backup", f"--to={unfinished}", f"--port={server.ports[0]}")
        unfinished.rename(path)
    return path


@functools.cache
def backup(warehouses: int) -> Future[Path]:
    """Starts to make the backup. It is kept for later runs if TPCC_BACKUPS names a directory."""
    directory = Path(os.environ.get("TPCC_BACKUPS") or processes.temporary_directory())
    return loaders.submit(make_backup, directory.absolute() / f"warehouses-{warehouses}", warehouses)


def restore(server: Server, warehouses: int) -> None:
    call(processes.CAIRN, "restore", f"--from={backup(warehouses).result()}", f"--port={server.ports[0]}")


def run(server: Server, warehouses: int, seconds: int, threads: int = THREADS) -> tuple[float, int]:
    """Returns the rate and the number of transactions."""
    text = sysbench(server, warehouses, f"--threads={threads}", f"--time={seconds}", "run")
    return number(r"transactions:.*\(([\d.]+)", text), int(number(r"transactions: +(\d+)", text))


def stored(server: Server) -> int:
    return int(server.sql(STORED))


def check_stored(server: Server, before: int, transactions: int) -> None:
    """The mix is random, so the lower bound leaves room for six standard deviations."""
    added = stored(server) - before
    if not STORED_SHARE_MIN * transactions - 2 * math.sqrt(transactions) <= added <= transactions:
        sys.exit(f"bench: {server.column} stored {added} orders and payments in {transactions} transactions")


def inconsistencies(server: Server, warehouses: int) -> list[str]:
    """The failures of the benchmark's own consistency check, which exits with status 0 whatever it finds."""
    text = sysbench(server, warehouses, f"--threads={warehouses}", "check")
    verdicts = re.findall(r"Check \d+, warehouse: \d+ (?:PASSED|FAILED)", text)
    if len(verdicts) != CHECKS_PER_WAREHOUSE * warehouses:
        sys.exit(f"bench: the consistency check did not finish:\n{text}")
    return [verdict for verdict in verdicts if verdict.endswith("FAILED")]


def check(server: Server, warehouses: int) -> None:
    if failures := inconsistencies(server, warehouses):
        sys.exit(f"bench: {server.column} is inconsistent: {'; '.join(failures)}")


def compare(server: Server, options: Namespace) -> Steps:
    def transact(node: Server, seconds: int) -> tuple[float, int]:
        rate, count = run(node, options.warehouses, seconds)
        counts.append(count)
        return rate, count

    def measure(node: Server, seconds: int) -> Figures:
        return rate_and_cpu("TPC-C", node, functools.partial(transact, node, seconds))

    counts: list[int] = []
    loading: Future[Path] | Future[None]
    if server.cluster:
        loading = backup(options.warehouses)
    else:
        loading = loaders.submit(prepare, server, options.warehouses)
    yield  # the systems load at the same time
    loading.result()
    if server.cluster:
        restore(server, options.warehouses)
    before = stored(server)
    yield from steady_rates(server, options, [Task(measure, writes=True)])
    check_stored(server, before, sum(counts))
    check(server, options.warehouses)
