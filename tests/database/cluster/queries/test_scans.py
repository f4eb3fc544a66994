"""Large scans and writes without an index, on several nodes: what travels, and that nothing is lost."""
import os
import random
import threading

from cairntest.check import equal, skip, slow, test, within
from cairntest.pgwire import PgError
from cairntest.processes import CAIRND, Cluster, run_program
from helpers.nodes import metric

ROWS = 12000
KINDS = 40
LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")


def fill(cluster, sql, body="''"):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, kind int, n int DEFAULT 0, body text)")
    sql.query(f"INSERT INTO t SELECT g, g % {KINDS}, 0, {body} FROM generate_series(1, {ROWS}) g")
    for row in range(2000, ROWS, 2000):
        equal(0, *cluster.cairn("range", "split", f"/101/1/{row}"))
    equal(ROWS // 2000, sum("t@t_pkey" in row["contents"] for row in cluster.ranges()))
    sql.query("ANALYZE t")


def plan_of(sql, statement):
    return "\n".join(row[0] for row in sql.query(f"EXPLAIN (ANALYZE) {statement}").rows)


@test
def only_matching_rows_and_needed_columns_reach_the_gateway():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as owner:
        fill(cluster, owner, "repeat('x', 200)")
        gateway = cluster.add()  # two nodes keep one replica of each range
        with gateway.connect() as sql:
            sql.query("ANALYZE t")
            for statement, count in (("SELECT id FROM t WHERE id > 100 AND kind = 7", 297),
                                     ("SELECT count(DISTINCT kind) FROM t", 1),
                                     ("UPDATE t SET n = 1 WHERE id % 1000 = 0 RETURNING id", 12),
                                     ("DELETE FROM t WHERE n = 1 RETURNING id", 12)):
                before = metric(gateway, "cairn_rpc_bytes_in_total")
                equal(count, len(sql.query(statement).rows), statement)
                received = metric(gateway, "cairn_rpc_bytes_in_total") - before
                assert 1000 < received < ROWS * 200 / 4, f"{statement}: {received} bytes"


@test
def triggers_and_foreign_keys_see_each_row_of_a_pushed_down_write_once():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        fill(cluster, sql)
        sql.query("""CREATE TABLE log (id int, what text);
            CREATE TABLE child (id int PRIMARY KEY, t int REFERENCES t ON DELETE CASCADE ON UPDATE CASCADE);
            CREATE TABLE keeper (t int REFERENCES t);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO log VALUES (OLD.id, TG_WHEN);
                IF OLD.id = 11007 THEN RETURN NULL; END IF;
                RETURN coalesce(NEW, OLD); END $$;
            CREATE TRIGGER a BEFORE UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER b AFTER UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION note()""")
        sql.query("INSERT INTO child SELECT g, g FROM generate_series(5001, 9000) g; INSERT INTO keeper VALUES (11008)")
        within(plan_of(sql, "UPDATE t SET id = -id WHERE id % 1000 = 7"), "(at the ranges)")
        counts = ("SELECT (SELECT count(*) FROM t WHERE id < 0), (SELECT count(*) FROM child WHERE t < 0), "
                  "(SELECT count(*) FROM child), count(*), count(DISTINCT id || what) FROM log")
        equal(["11", "4", "4000", "23", "23"], list(sql.query(counts).rows[0]))
        within(plan_of(sql, "DELETE FROM t WHERE id % 1000 = -7"), "(at the ranges)")
        equal(["0", "0", "3996", "45", "45"], list(sql.query(counts).rows[0]))
        try:
            sql.query("DELETE FROM t WHERE id % 1000 = 8")
            raise AssertionError("a referenced row was deleted")
        except PgError as error:
            equal("23503", error.sqlstate)
        equal(str(ROWS - 11), sql.query("SELECT count(*) FROM t").value)


@test
def analyze_counts_ranges_that_add_no_row_to_its_sample():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        fill(cluster, sql)
        for row in range(ROWS - 7, ROWS + 1):
            equal(0, *cluster.cairn("range", "split", f"/101/1/{row}"))
        sql.query(f"DELETE FROM t WHERE id = {ROWS - 3}")
        sql.query("ANALYZE t")
        equal(str(ROWS - 1), sql.query("SELECT reltuples FROM pg_class WHERE relname = 't'").value)


@test
def analyze_holds_the_sample_of_one_table_at_a_time():
    columns = ", ".join(f"c{number} int" for number in range(50))
    with Cluster(nodes=1, flags=["--sql-memory=64M"]) as cluster, cluster[1].connect() as sql:
        for number in range(40):
            sql.query(f"CREATE TABLE t{number} ({columns}); INSERT INTO t{number} DEFAULT VALUES")
        sql.query("ANALYZE")
        equal("40", sql.query("SELECT count(*) FROM pg_class WHERE relname ~ '^t[0-9]+$' AND reltuples = 1").value)


def write_randomly(node, level, seed, added, failures):
    """Adds to the rows of a kind, or moves a row to another kind. `added` gets the sums that were committed."""
    draw = random.Random(seed)
    try:
        with node.connect(timeout_s=120) as sql:
            sql.query(f"SET default_transaction_isolation = '{level}'")
            while len(added) < 6:
                kind, block = draw.randrange(2), draw.random() < 0.5
                try:
                    sql.query(f"UPDATE t SET kind = 1 - kind WHERE id = {KINDS * draw.randrange(1, 300) + kind}")
                    sql.query("BEGIN" if block else "")
                    rows = sql.query(f"UPDATE t SET n = n + 1 WHERE kind = {kind} RETURNING id, kind").rows
                    sql.query("COMMIT" if block else "")
                except PgError as error:
                    equal(True, error.sqlstate in ("40001", "40P01"), str(error))
                    sql.query("ROLLBACK")
                    continue
                equal({str(kind)}, {row[1] for row in rows})
                added.append([int(row[0]) for row in rows])
    except Exception as error:  # for the main thread
        failures.append(error)


@slow
def concurrent_writes_without_an_index_lose_no_update_at_any_level():
    with Cluster(flags=["--leaders-apart"]) as cluster, cluster[1].connect(timeout_s=120) as sql:
        fill(cluster, sql)
        for level in LEVELS:
            sql.query("UPDATE t SET n = 0 WHERE n > 0")
            added, failures = [[] for _ in cluster.nodes], []
            writers = [threading.Thread(target=write_randomly, args=(node, level, node.number, mine, failures))
                       for node, mine in zip(cluster.nodes, added)]
            for writer in writers:
                writer.start()
            for writer in writers:
                writer.join()
            equal([], failures, level)
            expected = {}
            for row in (row for mine in added for rows in mine for row in rows):
                expected[row] = expected.get(row, 0) + 1
            equal(expected, {int(row): int(n) for row, n in sql.query("SELECT id, n FROM t WHERE n > 0").rows}, level)


@test
def the_flag_sets_the_number_of_scan_threads():
    for value in ("0", "65", "many"):
        code, text = run_program([CAIRND, f"--scan-threads={value}"])
        equal(2, code, text)
        within(text, "is not a value for --scan-threads")
    if not os.path.isdir("/proc/self/task"):
        skip("threads are counted in /proc")
    totals = []
    for threads in (1, 40):
        with Cluster(nodes=1, flags=[f"--scan-threads={threads}"]) as cluster, cluster[1].connect() as sql:
            sql.query("CREATE TABLE t AS SELECT generate_series(1, 3000) n")
            equal("3000", sql.query("SELECT count(*) FROM t").value)
            totals.append(len(os.listdir(f"/proc/{cluster[1].process.pid}/task")))
    assert 35 <= totals[1] - totals[0] <= 43, totals  # libraries start a few threads on demand
