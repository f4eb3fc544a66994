"""One large UPDATE on three nodes, beside point reads and writes of another table: make bench-update.

The statement changes an indexed column in an evenly spread part of a table with rows of about 150 bytes. Each node
has the default memory settings of a machine with 8 GiB. The run fails unless the table and its index show exactly these
changes, and every write of the other clients is there.
"""
import argparse
import re
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire, processes
from support.peer_servers import cpu_times_s, metrics, peak_mib, postgres

TIMEOUT_S = 3600
UNTIL_VISIBLE = "until all its rows can be read, s"
READ, WRITE = "SELECT n FROM other WHERE id = 1", "UPDATE other SET n = n + 1 WHERE id = 2"


def load(sql: pgwire.Connection, rows: int) -> None:
    sql.run("CREATE TABLE other (id int PRIMARY KEY, n int); INSERT INTO other VALUES (1, 0), (2, 0)")
    sql.run("CREATE TABLE big (id int PRIMARY KEY, k int, pad text); CREATE INDEX ON big (k);"
            f"INSERT INTO big SELECT g, g, repeat(md5(g::text), 3) FROM generate_series(1, {rows}) g")
    sql.query("ANALYZE big")


def repeat(port: int, statement: str, stop: threading.Event) -> list[float]:
    latencies_ms: list[float] = []
    with pgwire.Connection(port, timeout_s=TIMEOUT_S) as sql:
        while not stop.wait(0.01) or not latencies_ms:
            start = time.monotonic()
            sql.query(statement)
            latencies_ms.append(1000 * (time.monotonic() - start))
    return latencies_ms


def expect(sql: pgwire.Connection, query: str, value: int) -> None:
    if sql.query(query).value != str(value):
        sys.exit(f"wrong answer to {query}")


def measure(sql: pgwire.Connection, port: int, pids: list[int], rows: int, every: int) -> dict[str, str]:
    stop = threading.Event()
    with ThreadPoolExecutor(2) as pool:
        reads, writes = (pool.submit(repeat, port, statement, stop) for statement in (READ, WRITE))
        try:
            cpu_before, start = [sum(cpu_times_s(pid)) for pid in pids], time.monotonic()
            sql.query(f"UPDATE big SET k = -k WHERE id % {every} = 0")
            committed = time.monotonic()
            last_key = f"SELECT count(*) FROM big WHERE k = {rows * every}"  # waits until its deletion is written
            if processes.until("an answer", lambda: sql.query(last_key).value, TIMEOUT_S) != "0":
                sys.exit("an old index entry is still visible")
            visible = time.monotonic()
            cpu = [sum(cpu_times_s(pid)) - before for pid, before in zip(pids, cpu_before)]
        finally:
            stop.set()
    expect(sql, f"SELECT count(pad) FROM big WHERE (k + id = 0) = (id % {every} = 0)", rows * every)
    expect(sql, f"SELECT count(*) FROM big WHERE k BETWEEN {-rows * every} AND -1", rows)
    expect(sql, "SELECT n FROM other WHERE id = 2", len(writes.result()))
    return {"UPDATE, s": f"{committed - start:.2f}", UNTIL_VISIBLE: f"{visible - start:.2f}",
            "CPU time, s": ", ".join(f"{seconds:.1f}" for seconds in cpu),
            "peak memory, MiB": ", ".join(f"{peak_mib(pid):.0f}" for pid in pids),
            "slowest point read, ms": f"{max(reads.result()):.0f}",
            "slowest point write, ms": f"{max(writes.result()):.0f}"}


def longest_iteration_ms(node: processes.Node) -> str:
    return str(metrics(node.port)["loop_longest_iteration_cpu_milliseconds"])


def campaigns(logs: list[str]) -> dict[str, int]:
    """Counts new terms, won or not. A timeout leads to a pre-vote, a transfer skips it, and a split needs no vote."""
    elections: set[tuple[str, str]] = set()
    transfers: set[tuple[str, str]] = set()
    for log in logs:
        roles: dict[str, str] = {}
        for group, role, term in re.findall(r"group=(\d+) role=(\S+) term=(\d+)", log):
            if role == "candidate":
                (elections if roles.get(group) in ("pre-candidate", "candidate") else transfers).add((group, term))
            roles[group] = role
    if not elections:
        sys.exit("the logs do not show the cluster's first election")
    return {"elections": len(elections), "leadership transfers": len(transfers)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--rows", type=int, default=1_000_000, help="that the UPDATE changes")
    parser.add_argument("--every", type=int, default=10, help="the table has so many times as many rows")
    parser.add_argument("--flag", action="append", default=[], help="a further flag for the nodes")
    options = parser.parse_args()
    with processes.Cluster(flags=["--cache=2G", "--sql-memory=2G", *options.flag]) as cluster:
        gateway = cluster.clock_leader()  # where the leaders gather
        with gateway.connect(timeout_s=TIMEOUT_S) as sql:
            load(sql, options.rows * options.every)
            before = campaigns([node.log_text() for node in cluster.nodes])
            ours = measure(sql, gateway.port, cluster.pids(), options.rows, options.every)
        ours["longest loop iteration, CPU ms"] = ", ".join(map(longest_iteration_ms, cluster.nodes))
        for name, count in campaigns([node.log_text() for node in cluster.nodes]).items():
            ours[name] = str(count - before[name])
    with postgres("shared_buffers=2GB") as server, pgwire.Connection(server.port, timeout_s=TIMEOUT_S) as sql:
        load(sql, options.rows * options.every)
        theirs = measure(sql, server.port, [sql.pid], options.rows, options.every)
    print("| measure | Cairn | PostgreSQL |\n|---|---:|---:|")
    for name, value in ours.items():
        print(f"| {name} | {value} | {theirs.get(name, '')} |")


if __name__ == "__main__":
    main()
