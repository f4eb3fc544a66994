"""The queries of a web application on a million orders, in Cairn and in PostgreSQL: make bench QUERIES=1.

A figure is the least CPU time that the server used in a few runs. Writes are rolled back. The run fails if an answer
differs from PostgreSQL's. In a file of queries, a line "-- name" precedes each; $LIST stands for 1,000 user IDs.
The order of the rows counts if the outermost query has an ORDER BY. If ties leave the answer open, write /*any*/ in the
query, and only the number of rows is compared.
"""
from __future__ import annotations

import argparse
import contextlib
import re
import statistics
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from cairntest import pgwire, processes
from cairntest.postgres import Postgres
from support.peer_report import BASELINE, ONE_NODE, Results
from support.peer_servers import Samples, Server

FILES = Path(__file__).with_suffix("")
TABLES = "users", "orders", "tickets", "docs"
CAIRN_FLAGS = "--cache=2G", "--sql-memory=2G", "--min-election-timeout=2s"
POSTGRES_SETTINGS = ("shared_buffers=1GB", "max_wal_size=4GB", "work_mem=64MB", "jit=off", "random_page_cost=1.1",
                     "max_parallel_workers_per_gather=0", "autovacuum=off")  # one backend does all the work
RUNS = 3  # the third finds its rows in the cache
SHORT_S, SHORT_REPEATS, TIMEOUT_S = 0.005, 5, 1800
USER_IDS = ",".join(str(i * 7919 % 99000 + 1) for i in range(1000))
FLOAT_OIDS = 700, 701
BOUND_VALUE = re.compile(r"([=<>] |LIKE |LIMIT |OFFSET )(?:'([^']*)'|(\d+)\b)")
STYLES = {"literals": False, "bound parameters": True}

# For each constant of sql_planner_cost.c: a query that counts the operations it repeats, and a part of its plan.
# A subquery hides a bound from the planner, which then prefers the index.
ROW_COST, TABLE_SCAN = 0.01, "SELECT count(total) FROM orders WHERE total >= 0"
CALIBRATION = {
    "ROW_COST: a cached row, scanned at its range": (TABLE_SCAN, "Gather"),
    "ROW_COST + LOOKUP_COST: an index entry":
        ("SELECT count(*) FROM orders WHERE user_id < (SELECT 5000)", "Index Only Scan"),
    "INDEXED_ROW_COST: an entry and its row, scattered":
        ("SELECT count(total) FROM orders WHERE user_id < (SELECT 5000)", "Index Scan"),
    "INDEXED_ROW_COST: an entry and its row, in key order":
        ("SELECT count(total) FROM orders WHERE created < (SELECT timestamp '2022-02-01')", "Index Scan"),
    "SEEK_COST: a key that a join looks up":
        ("SELECT count(email) FROM orders o JOIN users u ON u.id = user_id WHERE o.id < 2000", "Nested Loop"),
    "FETCH_COST: a request":
        ("SELECT count((SELECT 1 FROM orders WHERE id > n LIMIT 1)) FROM generate_series(1, 2000) n", "Index Scan"),
}


def with_parameters(query: str) -> tuple[str, list[str]]:
    """Replaces the operands of comparisons, LIKE, LIMIT and OFFSET with $1, $2 and so on. Returns their values too."""
    values: list[str] = []

    def parameter(found: re.Match[str]) -> str:
        values.append(found[3] or found[2])
        return f"{found[1]}${len(values)}"
    return BOUND_VALUE.sub(parameter, query), values


@dataclass
class Session:
    connection: pgwire.Connection
    pid: int

    def cpu_s(self) -> float:
        return time.clock_gettime(~self.pid << 3 | 2)  # Linux's encoding of clock_getcpuclockid

    def run(self, query: str, values: list[str]) -> pgwire.Result:
        if not re.search(r"\b(INSERT|UPDATE|DELETE)\b", query, re.IGNORECASE):
            return self.connection.query(query, *values)
        self.connection.query("BEGIN")
        result = self.connection.query(query, *values)
        self.connection.query("ROLLBACK")
        return result

    def measure(self, query: str, runs: int = RUNS, binds: bool = False) -> tuple[float, pgwire.Result]:
        text, values = with_parameters(query) if binds else (query, [])
        times: list[float] = []
        for _ in range(runs):
            repeats = SHORT_REPEATS if times and min(times) < SHORT_S else 1
            start = self.cpu_s()
            for _ in range(repeats):
                result = self.run(text, values)
            time.sleep(0.002)  # the clock of another process advances when that process blocks
            times.append((self.cpu_s() - start) / repeats)
        return min(times), result

    def plan(self, query: str) -> str:
        rows = self.connection.run(f"BEGIN; EXPLAIN ANALYZE {query}\n; ROLLBACK")[1].rows
        return "\n".join(line[:160] for line, in rows)


def sections(path: Path) -> dict[str, str]:
    parts = re.split(r"^-- (\S+).*\n", path.read_text().replace("$LIST", USER_IDS), flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2]))


def load(cairn: Server, postgres: Server) -> None:
    data = sections(FILES / "data.sql")
    postgres.sql(data["tables"] + data["rows"] + data["indexes"] + "VACUUM")
    cairn.sql(data["tables"])
    for table in TABLES:
        cairn.client("psql", "-Xc", f"COPY {table} FROM STDIN", stdin=postgres.sql(f"COPY {table} TO STDOUT") + "\n")
    cairn.sql(data["indexes"])


def answer(query: str, result: pgwire.Result) -> tuple[str, list[str]]:
    if "/*any*/" in query:
        return result.tag, []
    rows = [repr([f"{float(cell):.9g}" if cell and oid in FLOAT_OIDS else cell for cell, oid in zip(row, result.oids)])
            for row in result.rows]
    _, ordered, rest = query.upper().rpartition("ORDER BY")
    return result.tag, rows if ordered and rest.count("(") == rest.count(")") else sorted(rows)


def compare(cairn: Session, postgres: Session, queries: dict[str, str], binds: bool, explain: bool = False) -> Results:
    times: Results = {ONE_NODE: {}, BASELINE: {}}
    ratios, wrong = [], []
    print("| query | Cairn, ms | PostgreSQL, ms | Cairn / PostgreSQL |\n|---|---:|---:|---:|")
    for name, query in queries.items():
        theirs, expected = postgres.measure(query, binds=binds)
        ours, found = cairn.measure(query, binds=binds)
        ratios.append(ours / theirs)
        times[ONE_NODE][f"{name}, ms"], times[BASELINE][f"{name}, ms"] = 1000 * ours, 1000 * theirs
        print(f"| {name} | {1000 * ours:.2f} | {1000 * theirs:.2f} | {ratios[-1]:.1f} |", flush=True)
        if answer(query, found) != answer(query, expected):
            wrong.append(name)
        if explain:
            print(cairn.plan(query))
    print(f"\n{len(ratios)} queries: geometric mean {statistics.geometric_mean(ratios):.2f}, "
          f"{sum(ratio > 10 for ratio in ratios)} above 10, worst {max(ratios):.0f}")
    if wrong:
        sys.exit(f"bench: answers differ from PostgreSQL's: {', '.join(wrong)}")
    return times


def calibrate(cairn: Session, postgres: Session) -> None:
    seconds, result = cairn.measure(TABLE_SCAN, runs=1)
    uncached, times = seconds / int(result.value), []
    print("| operation | microseconds | cost, if scans are cached | if they are not |\n|---|---:|---:|---:|")
    for name, (query, operator) in CALIBRATION.items():
        seconds, result = cairn.measure(query)
        if operator not in cairn.plan(query) or result.rows != postgres.connection.query(query).rows:
            sys.exit(f"bench: unexpected plan or answer for {query}")
        times.append(seconds / int(result.value))
        costs = " | ".join(f"{ROW_COST * times[-1] / row:.3f}" for row in (times[0], uncached))
        print(f"| {name} | {1e6 * times[-1]:.2f} | {costs} |", flush=True)


@contextlib.contextmanager
def sessions(keep: str | None = None) -> Iterator[tuple[Session, Session]]:
    """Starts Cairn and PostgreSQL, and loads them unless the directory `keep` has their data."""
    directory = Path(keep or processes.temporary_directory()).resolve()
    (directory / "postgres").mkdir(parents=True, exist_ok=True)
    if not keep:
        directory.chmod(0o755)  # PostgreSQL may run as another user
    with processes.Cluster(1, CAIRN_FLAGS, str(directory)) as cluster, \
            Postgres(*POSTGRES_SETTINGS, directory=str(directory / "postgres")) as reference:
        server = Server(ONE_NODE, [cluster.port], cluster.pids(), cluster)
        if not (directory / "loaded").exists():
            load(server, Server(BASELINE, [reference.port], []))
            (directory / "loaded").touch()
        server.await_placement()
        with cluster[1].connect(timeout_s=TIMEOUT_S) as ours, reference.connect(TIMEOUT_S) as theirs:
            yield Session(ours, server.pids[0]), Session(theirs, theirs.pid)
        cluster[1].process.terminate()
        cluster[1].await_end()


def sample(samples: Samples, options: argparse.Namespace) -> None:
    queries = sections(FILES / "application.sql")
    with sessions() as (cairn, postgres):
        for _ in range(options.steady_rounds):
            for style, binds in STYLES.items():
                for column, times in compare(cairn, postgres, queries, binds).items():
                    samples.keep(column, {f"a query with {style}, CPU ms": statistics.geometric_mean(times.values())})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", help="run only these queries")
    parser.add_argument("--file", type=Path, default=FILES / "application.sql", help="another file of queries")
    parser.add_argument("--keep", metavar="DIR", help="keep the loaded data there for later runs")
    parser.add_argument("--parameters", action="store_true", help="send the queries' values as bound parameters")
    parser.add_argument("--explain", action="store_true", help="also print Cairn's plans")
    parser.add_argument("--calibrate", action="store_true", help="measure the planner's cost constants instead")
    options = parser.parse_args()
    queries = sections(options.file)
    if not queries or not set(options.names) <= set(queries):
        parser.error(f"{options.file} has no such query")
    with sessions(options.keep) as (cairn, postgres):
        if options.calibrate:
            calibrate(cairn, postgres)
        else:
            selected = {name: queries[name] for name in options.names or queries}
            compare(cairn, postgres, selected, options.parameters, options.explain)


if __name__ == "__main__":
    main()
