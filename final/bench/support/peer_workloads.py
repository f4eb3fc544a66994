"""The workloads of peers.py. Each loads an empty server, measures it, and checks the stored result."""
import os
import random
import re
import statistics
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor, wait
from functools import cache, partial
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

import etcd
import scans
import update
from cairntest import pgwire
from cairntest.processes import temporary_directory
from ranges import timed
from support.peer_report import BASELINE, with_geometric_mean
from support.peer_servers import BUILD, ENV, SERIALIZABLE, Server, call, number, peak_mib

CONNECTIONS, KEY_VALUE_CLIENTS, VALUE_BYTES, QUEUE_LENGTH = 8, 64, 256, 1000
LOAD_ROWS_PER_MB, WATCHER_CONNECTIONS, REDIS_BATCH, UPDATE_EVERY = 5000, 24, 50000, 2
LOAD_STEPS = {"COPY": "\\copy t FROM '{path}'",
              "primary key": "ALTER TABLE t ADD PRIMARY KEY (id)",
              "index on an integer": "CREATE INDEX ON t (k)",
              "unique index on text": "CREATE UNIQUE INDEX ON t (token)"}
SYSBENCH_READS = ["oltp_read_only", "select_random_points", "select_random_ranges"]
SYSBENCH_WRITES = ["oltp_update_index", "oltp_read_write"]
# \gset fails unless the statement returns exactly one row.
QUEUE_SCRIPT = r"""
INSERT INTO jobs (payload) VALUES ('a job');
DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id \gset
"""
COMMIT_SCRIPT = r"""\set aid random(1, {accounts})
UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;
"""

Steps = Iterator[None]  # a workload that yields whenever the other systems should have their turn
Figures = dict[str, float]  # by measure


class Task(NamedTuple):
    run: Callable[[Server, int], Figures]  # works for some seconds
    writes: bool = False


def rate(measure: str, run: Callable[[Server, int], float], writes: bool = False) -> Task:
    return Task(lambda node, seconds: {measure: run(node, seconds)}, writes)


def rate_and_cpu(name: str, node: Server, run: Callable[[], tuple[float, int]]) -> Figures:
    """`run` returns a rate and a number of transactions. The CPU time is that of the busiest node, for each."""
    before = node.cpu_times_s()
    per_second, count = run()
    busiest_s = max(sum(now) - sum(then) for now, then in zip(node.cpu_times_s(), before))
    return {f"{name}, per second": per_second, f"{name}, CPU µs": 1e6 * busiest_s / count}


answers: dict[str, list[str]] = {}  # of each query's first run; every later run on any server must return the same


def query_ms(server: Server, query: str) -> float:
    text, timing = server.sql(f"\\timing on\n{query}"), r"(?m)^Time: ([\d.]+) ms.*\n?"
    rows = sorted(re.sub(timing, "", text).splitlines())
    if answers.setdefault(query, rows) != rows:
        sys.exit(f"bench: {server.column} has another answer to {query}")
    return sum(map(float, re.findall(timing, text)))


def rounds(server: Server, options: Namespace, tasks: list[Task]) -> Steps:
    """Warms each task up, and then measures it in every round. The server is idle whenever it gives up its turn."""
    for warming in [True] + [False] * options.steady_rounds:
        for task in tasks:
            yield
            seconds = options.write_seconds if task.writes else options.seconds
            with server.one_node() as node:
                figures = task.run(node, options.warm_seconds if warming else seconds)
            if not warming:
                server.samples.add(server.column, figures)
            if task.writes:
                server.await_idle()
    yield  # a check must not run before the last system has been measured


def steady_rates(server: Server, options: Namespace, tasks: list[Task]) -> Steps:
    server.settle()
    yield from rounds(server, options, tasks)


@cache
def load_file(rows: int) -> tuple[str, int]:
    """Writes rows of about 200 bytes. Returns the path, and the sum of the random column."""
    generator, total, path = random.Random(1), 0, f"{temporary_directory()}/rows"
    with open(path, "w", encoding="ascii") as file:
        for key in range(1, rows + 1):
            value, text = generator.randrange(rows), generator.randbytes(44).hex()
            file.write(f"{key}\t{value}\t{text[:24]}{key:08x}\t{text[24:]:x<152}\n")
            total += value
        file.flush()
        os.fsync(file)
    return path, total


def load(server: Server, options: Namespace, mb_per_scale: int = 10) -> None:
    megabytes = mb_per_scale * options.scale
    rows = megabytes * LOAD_ROWS_PER_MB
    path, total = load_file(rows)
    server.sql("CREATE TABLE t (id bigint NOT NULL, k int, token text, body text)")
    times = {}
    with server.one_node() as node:
        for step, sql in LOAD_STEPS.items():
            server.await_idle()
            times[step] = query_ms(node, sql.format(path=path)) / 1000
    for step, seconds in (times | {"total": sum(times.values())}).items():
        server.record(f"{megabytes} MB, {step}, s", seconds)
    if server.cluster:
        server.record(f"{megabytes} MB, peak memory, MiB", max(map(peak_mib, server.pids)))
    server.expect("SELECT count(*), sum(k) FROM t", f"{rows}|{total}")
    if server.column == BASELINE:
        return
    for key, least in ("k", "0"), ("token", "''"):  # Cairn answers these from the indexes alone
        server.expect(f"SELECT count(*) FROM (SELECT {key} FROM t WHERE {key} >= {least} "
                      f"ORDER BY {key} LIMIT {rows + 1}) entries", rows)


def large_update(server: Server, options: Namespace) -> None:
    rows = 20000 * options.scale
    with pgwire.Connection(server.ports[0], timeout_s=update.TIMEOUT_S) as sql:
        update.load(sql, rows * UPDATE_EVERY)
    server.settle()
    with server.one_node() as node, pgwire.Connection(node.ports[0], timeout_s=update.TIMEOUT_S) as sql:
        sql.query("SET default_transaction_isolation = 'read committed'")
        figures = update.measure(sql, node.ports[0], server.pids, rows, UPDATE_EVERY)
    server.record(f"{rows:,} rows, s", float(figures[update.UNTIL_VISIBLE]))


def pgbench_load(server: Server, scale: int) -> float:
    return timed(server.client, "pgbench", "-i", "-q", "-s", scale)


def pgbench_text(server: Server, script: str, seconds: int, connections: int, *flags: str,
                 env: dict[str, str] = ENV) -> str:
    """Runs a built-in script or the text of one."""
    source = ["-f", "-"] if "\n" in script else ["-b", script]
    return server.client("pgbench", "-n", *source, "-c", connections, "-j", min(2, connections), "-T", seconds, *flags,
                         stdin=script, env=env)


def rate_and_count(text: str) -> tuple[float, int]:
    """Of the successful transactions."""
    return number(r"^tps = ([\d.]+)", text), int(number(r"actually processed: (\d+)", text))


def pgbench_run(server: Server, script: str, seconds: int, connections: int = CONNECTIONS) -> tuple[float, int]:
    return rate_and_count(pgbench_text(server, script, seconds, connections))


def latencies_ms(server: Server, script: str, seconds: int) -> list[float]:
    """Of every transaction of a single connection."""
    directory = Path(temporary_directory())
    pgbench_text(server, script, seconds, 1, "--log", f"--log-prefix={directory}/log")
    return [int(line.split()[2]) / 1000 for log in directory.iterdir() for line in log.read_text().splitlines()]


def percentiles(name: str, times_ms: list[float]) -> Figures:
    return {f"{name}, median ms": statistics.median(times_ms),
            f"{name}, 99th percentile ms": statistics.quantiles(times_ms, n=100, method="inclusive")[-1]}


def pgbench_check(server: Server, scale: int, transactions: int, commits: int) -> None:
    total = int(server.sql("SELECT sum(delta) FROM pgbench_history"))
    server.expect("SELECT count(*) FROM pgbench_history", transactions)
    server.expect("SELECT count(*), sum(abalance) FROM pgbench_accounts", f"{scale * 100000}|{total + commits}")
    server.expect("SELECT sum(tbalance) FROM pgbench_tellers", total)
    server.expect("SELECT sum(bbalance) FROM pgbench_branches", total)


def pgbench(server: Server, options: Namespace) -> Steps:
    def reads(node: Server, seconds: int) -> Figures:
        return rate_and_cpu("select-only", node, partial(pgbench_run, node, "select-only", seconds))

    def tpcb(name: str, env: dict[str, str], node: Server, seconds: int) -> Figures:
        def run() -> tuple[float, int]:
            reports.append(pgbench_text(node, "tpcb-like", seconds, CONNECTIONS, "--max-tries=0", env=env))
            return rate_and_count(reports[-1])
        return rate_and_cpu(name, node, run)

    def serializable(node: Server, seconds: int) -> Figures:
        figures = tpcb("serializable", SERIALIZABLE, node, seconds)
        return figures | {"serializable, % retried": number(r"transactions retried: \d+ \(([\d.]+)", reports[-1])}

    def read_latency(node: Server, seconds: int) -> Figures:
        return percentiles("read", latencies_ms(node, "select-only", seconds))

    def commit_latency(node: Server, seconds: int) -> Figures:
        times_ms = latencies_ms(node, COMMIT_SCRIPT.format(accounts=100000 * options.scale), seconds)
        commits.append(len(times_ms))
        return percentiles("commit", times_ms)

    reports: list[str] = []
    commits: list[int] = []
    server.record("load, s", pgbench_load(server, options.scale))
    yield from steady_rates(server, options, [
        Task(reads), Task(read_latency), Task(partial(tpcb, "tpcb-like", ENV), writes=True),
        Task(serializable, writes=True), Task(commit_latency, writes=True)])
    pgbench_check(server, options.scale, sum(rate_and_count(text)[1] for text in reports), sum(commits))


def sysbench(server: Server, options: Namespace) -> Steps:
    def run(name: str, node: Server, seconds: int) -> float:
        before = int(node.sql(total)) if name == "oltp_update_index" else None
        text = node.sysbench(name, *tables, f"--threads={CONNECTIONS}", f"--time={seconds}", "run")
        if before is not None:
            node.expect(total, before + int(number(r"transactions: +(\d+)", text)))
        return number(r"transactions:.*\(([\d.]+)", text)

    rows, total = options.scale * 10000, "SELECT (SELECT sum(k) FROM sbtest1) + (SELECT sum(k) FROM sbtest2)"
    tables = ["--tables=2", f"--table-size={rows}"]
    with server.one_node(leads=True) as node:
        node.record("load, s", timed(node.sysbench, "oltp_read_write", *tables, "prepare"))
    yield from steady_rates(server, options, [rate(f"{name}, per second", partial(run, name), name in SYSBENCH_WRITES)
                                              for name in SYSBENCH_READS + SYSBENCH_WRITES])
    server.expect("SELECT (SELECT count(*) FROM sbtest1) + (SELECT count(*) FROM sbtest2)", 2 * rows)


def queue(server: Server, options: Namespace) -> None:
    with server.one_node() as node:
        node.sql("CREATE TABLE jobs (id bigserial PRIMARY KEY, payload text);"
                 f"INSERT INTO jobs (payload) SELECT 'a job' FROM generate_series(1, {QUEUE_LENGTH})")
        node.record("jobs per second at first", pgbench_run(node, QUEUE_SCRIPT, options.seconds)[0])
        if options.queue_seconds > 2 * options.seconds:
            pgbench_run(node, QUEUE_SCRIPT, options.queue_seconds - 2 * options.seconds)
        last, _ = pgbench_run(node, QUEUE_SCRIPT, options.seconds)
        node.record(f"jobs per second after {options.queue_seconds} s", last)
        node.expect("SELECT count(*) FROM jobs", QUEUE_LENGTH)
        node.sql("DROP TABLE jobs")


def table_scans(server: Server, options: Namespace) -> None:
    rows, step = options.scale * 100000, scans.ROWS_PER_INSERT
    with server.one_node(leads=True) as node:
        node.sql(scans.TABLE.format(table="t") + "".join(
            scans.ROWS.format(table="t", first=first + 1, last=first + step) for first in range(0, rows, step)))
        node.record("count, first run, ms", query_ms(node, scans.QUERIES["count"].format(table="t")))
    with server.one_node() as node:
        for name, query in scans.QUERIES.items():
            node.record(f"{name}, repeated, ms", [query_ms(node, query.format(table="t")) for _ in range(3)][-1])
    server.expect("SELECT count(*) FROM t", rows)


def tpch(server: Server, options: Namespace) -> Steps:
    def run(node: Server, _: int) -> Figures:
        before = server.counters()
        figures = with_geometric_mean({f"query {path.stem}, ms": query_ms(node, path.read_text())
                                       for path in sorted(options.tpch.glob("queries/*.sql"))})
        sent_mb = (server.counters() - before)["rpc_bytes_out"] / 1e6
        return figures | ({"sent between nodes, MB": sent_mb} if len(server.ports) > 1 else {})

    with server.one_node(leads=True) as node:
        node.sql(f"\\cd '{options.tpch}'\n\\i load.sql")
    yield from steady_rates(server, options, [Task(run)])


def gateways(server: Server, options: Namespace) -> None:
    def join(node: Server) -> None:
        node.expect("SELECT count(*), sum(a.id + b.id) FROM t a JOIN t b ON a.v = b.v",
                    f"{rows * matches}|{rows * (rows + 1) * matches}")

    def joins_s(nodes: list[Server]) -> float:
        with ThreadPoolExecutor() as pool:
            return statistics.median(timed(lambda: list(pool.map(join, nodes))) for _ in range(3))

    rows, matches = options.scale * 10000, options.scale * 10
    server.sql("CREATE TABLE t (id int PRIMARY KEY, v int);"
               f"INSERT INTO t SELECT n, n % {rows // matches} FROM generate_series(1, {rows}) n; ANALYZE t")
    server.cluster.flags.append("--gateway")
    added = [Server(f"{server.column}, 2 gateways", [server.cluster.add().port], []) for _ in range(2)]
    for nodes in [server, server], added:
        one, two = joins_s(nodes[:1]), joins_s(nodes)
        server.samples.add(nodes[0].column, {"one join, s": one, "two joins, s": two, "two joins / one": two / one})


def growth(server: Server, options: Namespace) -> Steps:
    def read(name: str, connections: int, node: Server, seconds: int) -> float:
        with ThreadPoolExecutor() as pool:
            run = pool.submit(pgbench_run, node, "select-only", seconds, connections)
            while wait([run], seconds * 0.4).not_done:
                peaks_mib[name] = max(peaks_mib.get(name, 0), node.memory_mib())
        return run.result()[0]

    base = max(1, options.scale // 10)
    for scale, levels in (base, [CONNECTIONS, 10 * CONNECTIONS]), (10 * base, [CONNECTIONS]):
        rows = f"{scale * 100000:,} rows"
        names = {f"{rows}, {connections} connections": connections for connections in levels}
        peaks_mib: dict[str, float] = {}
        server.record(f"{rows}: load, s", pgbench_load(server, scale))
        yield from steady_rates(server, options, [rate(f"{name}: selects per second", partial(read, name, connections))
                                                  for name, connections in names.items()])
        server.samples.add(server.column, {f"{name}: memory, MiB": peak for name, peak in peaks_mib.items()})
        server.expect("SELECT count(*) FROM pgbench_accounts", scale * 100000)


def etcd_calls(server: Server, work: str, seconds: int) -> float:
    text = call(f"{BUILD}/bench/etcd_bench", work, KEY_VALUE_CLIENTS, KEY_VALUE_CLIENTS, seconds * 1000, *server.ports)
    return float(text.split()[0])


def redis_calls(server: Server, work: str, seconds: int) -> float:
    """redis-benchmark takes a number of requests, so it is repeated until the time is over."""
    def completed() -> float:
        return number(rf"{counter}:(\d+)", call("redis-cli", *address, "info"))

    command, counter = ("SET", "changes_since_last_save") if work == "put" else ("GET", "keyspace_hits")
    address = ["-h", "127.0.0.1", "-p", server.ports[0]]
    rates, before, end = [], completed(), time.monotonic() + seconds
    while time.monotonic() < end:
        text = call("redis-benchmark", *address, "-t", command, "-n", REDIS_BATCH, "-d", VALUE_BYTES, "--csv",
                    "-c", KEY_VALUE_CLIENTS, "-r", KEY_VALUE_CLIENTS)
        rates.append(number(rf'"{command}","([\d.]+)', text))
    if completed() - before < len(rates) * REDIS_BATCH:
        sys.exit(f"bench: Redis did not complete every {command}")
    return statistics.harmonic_mean(rates)


def key_value(calls: Callable[[Server, str, int], float], server: Server, options: Namespace) -> Steps:
    """The clients use all nodes."""
    yield from rounds(server, options, [rate("puts per second", lambda _, seconds: calls(server, "put", seconds), True),
                                        rate("gets per second", lambda _, seconds: calls(server, "get", seconds))])


def watchers(server: Server, options: Namespace) -> None:
    count, system = options.scale * 1000, etcd.System(server.column, server.ports, server.pids)
    idle_mib, watched_mib = etcd.measure_watchers(system, count, WATCHER_CONNECTIONS)
    server.record("memory when idle, MiB", idle_mib)
    server.record(f"memory with {count:,} watchers, MiB", watched_mib)
