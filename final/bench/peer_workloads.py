"""The workloads of peers.py. Each loads an empty server, measures it at once, and checks the stored result."""
import functools
import os
import random
import re
import statistics
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor, wait

import etcd
import scans
from cairntest.processes import temporary_directory
from peer_report import BASELINE, Results
from peer_servers import BUILD, LEADERS_NODE, Server, call, number
from ranges import timed

CONNECTIONS, KEY_VALUE_CLIENTS, VALUE_BYTES, QUEUE_LENGTH = 8, 64, 256, 1000
LOAD_ROWS_PER_MB, WATCHER_CONNECTIONS, REDIS_BATCH, WORST_QUERIES = 5000, 24, 50000, 3
LOAD_STEPS = {"COPY": "\\copy {table} FROM '{path}'",
              "primary key": "ALTER TABLE {table} ADD PRIMARY KEY (id)",
              "index on an integer": "CREATE INDEX ON {table} (k)",
              "unique index on text": "CREATE UNIQUE INDEX ON {table} (token)"}
SYSBENCH_READS = ["oltp_read_only", "select_random_points", "select_random_ranges"]
SYSBENCH_WRITES = ["oltp_update_index", "oltp_read_write"]
SYSBENCH_ONCE = ["select_random_points", "select_random_ranges", "oltp_read_write"]  # in the first round, to save time
# \gset fails unless the statement returns exactly one row.
QUEUE_SCRIPT = r"""
INSERT INTO jobs (payload) VALUES ('a job');
DELETE FROM jobs WHERE id = (SELECT id FROM jobs ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id \gset
"""


answers: dict[str, list[str]] = {}  # of each query's first run; every later run on any server must return the same


def query_ms(server: Server, query: str) -> float:
    text, timing = server.sql(f"\\timing on\n{query}"), r"(?m)^Time: ([\d.]+) ms.*\n?"
    rows = sorted(re.sub(timing, "", text).splitlines())
    if answers.setdefault(query, rows) != rows:
        sys.exit(f"bench: {server.column} has another answer to {query}")
    return sum(map(float, re.findall(timing, text)))


@functools.cache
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


def load(server: Server, options: Namespace, column: str = LEADERS_NODE) -> None:
    for megabytes in 2 * options.scale, 20 * options.scale:
        table, rows = f"t{megabytes}", megabytes * LOAD_ROWS_PER_MB
        path, total = load_file(rows)
        server.sql(f"CREATE TABLE {table} (id bigint NOT NULL, k int, token text, body text)")
        for node in server.each_node(column):
            times = {step: query_ms(node, sql.format(table=table, path=path)) / 1000
                     for step, sql in LOAD_STEPS.items()}
            for step, seconds in (times | {"total": sum(times.values())}).items():
                node.record(f"{megabytes} MB, {step}, s", seconds)
        server.expect(f"SELECT count(*), sum(k) FROM {table}", f"{rows}|{total}")
        if server.column == BASELINE:
            continue
        for key, least in ("k", "0"), ("token", "''"):  # Cairn answers these from the indexes alone
            server.expect(f"SELECT count(*) FROM (SELECT {key} FROM {table} WHERE {key} >= {least} "
                          f"ORDER BY {key} LIMIT {rows + 1}) entries", rows)


def pgbench_load(server: Server, scale: int) -> float:
    return timed(server.client, "pgbench", "-i", "-q", "-s", scale)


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


def pgbench(server: Server, options: Namespace) -> None:
    for node in server.each_node(LEADERS_NODE):
        node.record("load, s", pgbench_load(node, options.scale))
    for node in server.each_node():
        node.record("select-only, per second", pgbench_run(node, "select-only", options.seconds)[0])
    transactions = 0
    for node in server.each_node_for_writes():
        rate, count = pgbench_run(node, "tpcb-like", options.write_seconds)
        node.record("tpcb-like, per second", rate)
        transactions += count
    pgbench_check(server, options.scale, transactions)


def sysbench(server: Server, options: Namespace) -> None:
    def run(node: Server, *words: str) -> str:
        return call("sysbench", "--db-driver=pgsql", "--pgsql-host=127.0.0.1", f"--pgsql-port={node.ports[0]}",
                    "--pgsql-user=cairn", "--pgsql-db=cairn", "--tables=2", f"--table-size={rows}", *words)

    rows, total = options.scale * 10000, "SELECT (SELECT sum(k) FROM sbtest1) + (SELECT sum(k) FROM sbtest2)"
    for node in server.each_node(LEADERS_NODE):
        node.record("load, s", timed(run, node, "oltp_read_write", "prepare"))
    for name in SYSBENCH_READS + SYSBENCH_WRITES:
        if name in SYSBENCH_ONCE and server.samples.rounds > 0:
            continue
        writes = name in SYSBENCH_WRITES
        seconds = options.write_seconds if writes else options.seconds
        for node in server.each_node_for_writes() if writes else server.each_node():
            before = int(node.sql(total)) if name == "oltp_update_index" else None
            text = run(node, name, f"--threads={CONNECTIONS}", f"--time={seconds}", "run")
            node.record(f"{name}, per second", number(r"transactions:.*\(([\d.]+)", text))
            if before is not None:
                node.expect(total, before + int(number(r"transactions: +(\d+)", text)))
    server.expect("SELECT (SELECT count(*) FROM sbtest1) + (SELECT count(*) FROM sbtest2)", 2 * rows)


def queue(server: Server, options: Namespace) -> None:
    for node in server.each_node():
        node.sql("CREATE TABLE jobs (id bigserial PRIMARY KEY, payload text);"
                 f"INSERT INTO jobs (payload) SELECT 'a job' FROM generate_series(1, {QUEUE_LENGTH})")
        node.record("jobs per second at first", pgbench_run(node, QUEUE_SCRIPT, options.seconds)[0])
        if options.write_seconds > 2 * options.seconds:
            pgbench_run(node, QUEUE_SCRIPT, options.write_seconds - 2 * options.seconds)
        last, _ = pgbench_run(node, QUEUE_SCRIPT, options.seconds)
        node.record(f"jobs per second after {options.write_seconds} s", last)
        node.expect("SELECT count(*) FROM jobs", QUEUE_LENGTH)
        node.sql("DROP TABLE jobs")


def table_scans(server: Server, options: Namespace) -> None:
    rows, step = options.scale * 100000, scans.ROWS_PER_INSERT
    for node in server.each_node(LEADERS_NODE):
        node.sql(scans.TABLE.format(table="t") + "".join(
            scans.ROWS.format(table="t", first=first + 1, last=first + step) for first in range(0, rows, step)))
        node.record("count, first run, ms", query_ms(node, scans.QUERIES["count"].format(table="t")))
    for node in server.each_node():
        for name, query in scans.QUERIES.items():
            node.record(f"{name}, repeated, ms", [query_ms(node, query.format(table="t")) for _ in range(3)][-1])
    server.expect("SELECT count(*) FROM t", rows)


def tpch(server: Server, options: Namespace) -> None:
    for node in server.each_node(LEADERS_NODE):
        node.sql(f"\\cd '{options.tpch}'\n\\i load.sql")
    for node in server.each_node():
        for path in sorted(options.tpch.glob("queries/*.sql")):
            node.record(f"query {path.stem}, ms", min(query_ms(node, path.read_text()) for _ in range(2)))


def mean_and_worst(results: Results) -> Results:
    """Reduces the times of all queries to their geometric mean, and the queries that lose most to PostgreSQL."""
    def loss(query: str) -> float:
        return max(times[query] for times in results.values()) / baseline[query]

    baseline = results.get(BASELINE) or next(iter(results.values()))
    worst = sorted(baseline, key=loss, reverse=True)[:WORST_QUERIES]
    return {column: {f"geometric mean of {len(times)} queries, ms": statistics.geometric_mean(times.values())}
            | {query: times[query] for query in worst} for column, times in results.items()}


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


def growth(server: Server, options: Namespace) -> None:
    base = max(1, options.scale // 10)
    for scale, levels in (base, [CONNECTIONS, 10 * CONNECTIONS]), (10 * base, [CONNECTIONS]):
        rows = f"{scale * 100000:,} rows"
        server.record(f"{rows}: load, s", pgbench_load(server, scale))
        for connections in levels:
            with ThreadPoolExecutor() as pool:
                run = pool.submit(pgbench_run, server, "select-only", options.seconds, connections)
                peak_mib = server.memory_mib()
                while wait([run], options.seconds * 0.4).not_done:
                    peak_mib = max(peak_mib, server.memory_mib())
            server.record(f"{rows}, {connections} connections: selects per second", run.result()[0])
            server.record(f"{rows}, {connections} connections: memory, MiB", peak_mib)
        server.expect("SELECT count(*) FROM pgbench_accounts", scale * 100000)


def etcd_calls(server: Server, options: Namespace) -> None:
    for _ in server.each_node(LEADERS_NODE):  # only to gather the leaders: the clients use all nodes
        for work, seconds in ("put", options.write_seconds), ("get", options.seconds):
            text = call(f"{BUILD}/bench/etcd_bench", work, KEY_VALUE_CLIENTS, KEY_VALUE_CLIENTS, seconds * 1000,
                        *server.ports)
            server.record(f"{work}s per second", float(text.split()[0]))


def redis_calls(server: Server, options: Namespace) -> None:
    """redis-benchmark takes a number of requests, so it is repeated until the time is over."""
    address = ["-h", "127.0.0.1", "-p", server.ports[0]]
    for work, command, counter, seconds in (("put", "SET", "changes_since_last_save", options.write_seconds),
                                            ("get", "GET", "keyspace_hits", options.seconds)):
        rates, end = [], time.monotonic() + seconds
        while time.monotonic() < end:
            text = call("redis-benchmark", *address, "-t", command, "-n", REDIS_BATCH, "-d", VALUE_BYTES, "--csv",
                        "-c", KEY_VALUE_CLIENTS, "-r", KEY_VALUE_CLIENTS)
            rates.append(number(rf'"{command}","([\d.]+)', text))
        if number(rf"{counter}:(\d+)", call("redis-cli", *address, "info")) < len(rates) * REDIS_BATCH:
            sys.exit(f"bench: Redis did not complete every {command}")
        server.record(f"{work}s per second", statistics.harmonic_mean(rates))


def watchers(server: Server, options: Namespace) -> None:
    count, system = options.scale * 1000, etcd.System(server.column, server.ports, server.pids)
    idle_mib, watched_mib = etcd.measure_watchers(system, count, WATCHER_CONNECTIONS)
    server.record("memory when idle, MiB", idle_mib)
    server.record(f"memory with {count:,} watchers, MiB", watched_mib)
