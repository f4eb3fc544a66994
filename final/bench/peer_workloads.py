"""The workloads of peers.py. Each loads an empty server, measures it at once, and checks the stored result."""
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor, wait

import scans
from peer_servers import BUILD, Server, call, number

Figures = dict[str, float]

CONNECTIONS, KEY_VALUE_CLIENTS, VALUE_BYTES, QUEUE_LENGTH = 8, 64, 256, 1000
SYSBENCH = ["select_random_points", "select_random_ranges", "oltp_read_only", "oltp_read_write", "oltp_update_index"]
# \gset fails unless the statement returns exactly one row.
QUEUE_SCRIPT = r"""
INSERT INTO jobs (payload) VALUES ('a job');
DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id \gset
"""


def pgbench_load(server: Server, scale: int) -> float:
    started = time.monotonic()
    server.client("pgbench", "-i", "-q", "-s", scale)
    return time.monotonic() - started


def pgbench_run(server: Server, script: str, seconds: int, connections: int = CONNECTIONS) -> tuple[float, int]:
    """Runs a built-in script or the text of one. Returns the rate and number of successful transactions."""
    source = ["-f", "-"] if "\n" in script else ["-b", script]
    text = server.client("pgbench", "-n", *source, "-c", connections, "-j", 2, "-T", seconds, stdin=script)
    return number(r"^tps = ([\d.]+)", text), int(number(r"actually processed: (\d+)", text))


def pgbench_check(server: Server, scale: int, transactions: int) -> None:
    total = server.sql("SELECT sum(delta) FROM pgbench_history")
    server.expect("SELECT count(*) FROM pgbench_history", transactions)
    server.expect("SELECT count(*), sum(abalance) FROM pgbench_accounts", f"{scale * 100000}|{total}")
    server.expect("SELECT sum(tbalance) FROM pgbench_tellers", total)
    server.expect("SELECT sum(bbalance) FROM pgbench_branches", total)


def pgbench(server: Server, options: Namespace) -> Figures:
    load_s = pgbench_load(server, options.scale)
    tpcb, transactions = pgbench_run(server, "tpcb-like", options.seconds)
    selects, _ = pgbench_run(server, "select-only", options.seconds)
    pgbench_check(server, options.scale, transactions)
    return {"load, s": load_s, "tpcb-like, per second": tpcb, "select-only, per second": selects}


def sysbench(server: Server, options: Namespace) -> Figures:
    rows = options.scale * 10000
    flags = ["--db-driver=pgsql", "--pgsql-host=127.0.0.1", f"--pgsql-port={server.ports[0]}", "--pgsql-user=cairn",
             "--pgsql-db=cairn", "--tables=2", f"--table-size={rows}"]
    started = time.monotonic()
    call("sysbench", "oltp_read_write", *flags, "prepare")
    figures = {"load, s": time.monotonic() - started}
    total = "SELECT (SELECT sum(k) FROM sbtest1) + (SELECT sum(k) FROM sbtest2)"
    for name in SYSBENCH:
        before = int(server.sql(total)) if name == "oltp_update_index" else None
        text = call("sysbench", name, *flags, f"--threads={CONNECTIONS}", f"--time={options.seconds}", "run")
        figures[f"{name}, per second"] = number(r"transactions:.*\(([\d.]+)", text)
        if before is not None:
            server.expect(total, before + int(number(r"transactions: +(\d+)", text)))
    server.expect("SELECT (SELECT count(*) FROM sbtest1) + (SELECT count(*) FROM sbtest2)", 2 * rows)
    return figures


def queue(server: Server, options: Namespace) -> Figures:
    server.sql("CREATE TABLE jobs (id bigserial PRIMARY KEY, payload text);"
               f"INSERT INTO jobs (payload) SELECT 'a job' FROM generate_series(1, {QUEUE_LENGTH})")
    first, _ = pgbench_run(server, QUEUE_SCRIPT, options.seconds)
    if options.queue_seconds > 2 * options.seconds:
        pgbench_run(server, QUEUE_SCRIPT, options.queue_seconds - 2 * options.seconds)
    last, _ = pgbench_run(server, QUEUE_SCRIPT, options.seconds)
    server.expect("SELECT count(*) FROM jobs", QUEUE_LENGTH)
    return {"jobs per second at first": first, f"jobs per second after {options.queue_seconds} s": last}


scan_results: dict[str, list[str]] = {}  # of the first server; the others must return the same


def table_scans(server: Server, options: Namespace) -> Figures:
    rows, step = options.scale * 100000, scans.ROWS_PER_INSERT
    server.sql(scans.TABLE.format(table="t") + "".join(
        scans.ROWS.format(table="t", first=first + 1, last=first + step) for first in range(0, rows, step)))
    figures: Figures = {}
    for run in "first", "second", "third":
        for name, query in scans.QUERIES.items():
            *result, timing = server.sql(f"\\timing on\n{query.format(table='t')}").splitlines()
            if scan_results.setdefault(name, sorted(result)) != sorted(result):
                sys.exit(f"bench: the results of {query} differ")
            if run == "third" or not figures:
                figures[f"{name}, {run} run, ms"] = number(r"Time: ([\d.]+)", timing)
    server.expect("SELECT count(*) FROM t", rows)
    return figures


def growth(server: Server, options: Namespace) -> Figures:
    figures, base = {}, max(1, options.scale // 5)
    for scale, levels in (base, [CONNECTIONS, 10 * CONNECTIONS]), (10 * base, [CONNECTIONS]):
        rows = f"{scale * 100000:,} rows"
        figures[f"{rows}: load, s"] = pgbench_load(server, scale)
        for connections in levels:
            with ThreadPoolExecutor() as pool:
                run = pool.submit(pgbench_run, server, "select-only", options.seconds, connections)
                peak_mib = server.memory_mib()
                while wait([run], options.seconds * 0.4).not_done:
                    peak_mib = max(peak_mib, server.memory_mib())
            figures[f"{rows}, {connections} connections: selects per second"] = run.result()[0]
            figures[f"{rows}, {connections} connections: memory, MiB"] = peak_mib
        server.expect("SELECT count(*) FROM pgbench_accounts", scale * 100000)
    return figures


def etcd_calls(server: Server, options: Namespace) -> Figures:
    flags = [KEY_VALUE_CLIENTS, KEY_VALUE_CLIENTS, options.seconds * 1000, *server.ports]
    return {f"{work}s per second": float(call(f"{BUILD}/bench/etcd_bench", work, *flags).split()[0])
            for work in ("put", "get")}


def redis_calls(server: Server, options: Namespace) -> Figures:
    address, requests = ["-h", "127.0.0.1", "-p", server.ports[0]], options.seconds * 50000
    text = call("redis-benchmark", *address, "-t", "set,get", "-n", requests, "-d", VALUE_BYTES, "--csv",
                "-c", KEY_VALUE_CLIENTS, "-r", KEY_VALUE_CLIENTS)
    info = call("redis-cli", *address, "info")
    if min(number(r"keyspace_hits:(\d+)", info), number(r"changes_since_last_save:(\d+)", info)) < requests:
        sys.exit(f"bench: Redis did not complete {requests} reads and writes")
    return {"puts per second": number(r'"SET","([\d.]+)', text), "gets per second": number(r'"GET","([\d.]+)', text)}


def simulated(nodes: int) -> Figures:
    lines = call(f"{BUILD}/bench/scale_bench", nodes).splitlines()
    return {name: float(value) for name, value in (line.split("\t") for line in lines)}
