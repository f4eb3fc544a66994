"""Joins at the ranges, beside writers, splits and failures. tests/database/sql/reports.py checks random ones."""
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, slow, within
from cairntest.processes import Cluster, until

ROWS = 40000
REPORT = "SELECT count(*), sum(n - k) FROM sales JOIN shops USING (shop)"


def load(sql):
    sql.run("CREATE TABLE sales (id int PRIMARY KEY, shop int, n int);"
            "CREATE TABLE shops (shop int PRIMARY KEY, k int);"
            f"INSERT INTO sales SELECT i, i % 2000, 0 FROM generate_series(1, {ROWS}) i;"
            "INSERT INTO shops SELECT i, 0 FROM generate_series(0, 1999) i")
    sql.query("ANALYZE sales, shops")


def plan(sql):
    return "\n".join(line for line, in sql.query(f"EXPLAIN (ANALYZE, COSTS off) {REPORT}").rows)


def repeat(cluster, stopping, done, step):
    """Calls step(connection, round) on one node after the other. A failure may abort it, or end its session."""
    for turn in itertools.takewhile(lambda _: not stopping.is_set(), itertools.count()):
        try:
            with cluster.nodes[turn % 3].connect() as sql:
                step(sql, turn)
                done.append(turn)
        except pgwire.PgError as error:
            assert error.sqlstate[:2] in ("40", "57", "08"), error
        except (pgwire.Lost, OSError):
            stopping.wait(0.01)


def write(sql, turn):
    """Changes both sides, and keeps the report's sum at 0."""
    shop = turn * 37 % 1999 + 1
    sql.run(f"BEGIN; UPDATE shops SET k = k + 1 WHERE shop = {shop};"
            f"UPDATE sales SET n = n + {ROWS // 2000} WHERE id = {shop + turn % 20 * 2000}; COMMIT")


def report(sql, turn):
    sql.query("BEGIN ISOLATION LEVEL " + ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"][turn // 3 % 3])
    equal([(str(ROWS), "0")], sql.query(REPORT).rows)
    sql.query("COMMIT")


@slow
def a_broadcast_join_reads_one_snapshot_of_both_sides_through_splits_and_deaths_of_leaders():
    with Cluster() as cluster, ThreadPoolExecutor() as pool:
        with cluster[1].connect() as sql:
            load(sql)
            within(plan(sql), "Broadcast (at the ranges)")
        stopping, writes, reports = threading.Event(), [], []
        clients = [pool.submit(repeat, cluster, stopping, writes, write),
                   pool.submit(repeat, cluster, stopping, reports, report)]

        def await_progress():
            written, reported = len(writes), len(reports)
            until("the clients go on", lambda: any(client.done() for client in clients) or
                  (len(writes) > written + 3 and len(reports) > reported + 9))
        try:
            for node in cluster.nodes:
                for key in range(node.number * 3000, ROWS, 10000):
                    until("the split", lambda: cluster.cairn("range", "split", f"/101/1/{key}")[0] == 0)
                last = cluster.ranges()[-1]["range"]
                until("the transfer", lambda: cluster.cairn("range", "transfer", last, str(node.number))[0] == 0)
                await_progress()
                node.kill()
                await_progress()
                node.start().await_serving()
        finally:
            stopping.set()
        for client in clients:
            client.result()
