"""pg_stat_statements: its counts, its bound, and who may read it."""
import struct
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test
from cairntest.pgwire import bind, message
from cairntest.processes import Cluster, until


def stats(sql, pattern, columns="query, calls, rows"):
    rows = sql.query(f"SELECT {columns} FROM pg_stat_statements WHERE query ILIKE $1 ORDER BY 1", pattern).rows
    return [" | ".join(row) for row in rows]


def fetch_in_pairs(sql, statement, executes):
    sql.prepare("", statement)
    sql.send(bind("p", "", []) + message(b"E", b"p\0" + struct.pack("!i", 2)) * executes + message(b"S"))
    while sql.receive()[0] != b"Z":
        pass


@test
def statements_are_counted_across_nodes_without_their_constants():
    with Cluster() as cluster, cluster[1].connect() as sql, cluster[2].connect() as other:
        sql.run("CREATE EXTENSION pg_stat_statements; CREATE TABLE t (id int PRIMARY KEY, s text)")
        for n in range(-5, 5):
            (sql if n % 2 else other).run(f"INSERT INTO t /* {n} */ VALUES ({n}, 'secret {n}');")
        sql.query("insert  into T values ($1, $2)", 5, "x")
        fails("23505", lambda: sql.run("INSERT INTO t VALUES (0, '')"))
        equal(["INSERT INTO t VALUES ($1, $2) | 12 | 11 | 1"], stats(sql, "insert%", "query, calls, rows, failures"))
        other.query("DELETE FROM t WHERE s <> 'a' AND id < $1", 1)
        equal(["DELETE FROM t WHERE s <> $2 AND id < $1 | 1 | 6"], stats(sql, "delete%"))
        for statement in ("SELECT id FROM t", "UPDATE t SET s = s RETURNING id"):
            sql.run("BEGIN")
            fetch_in_pairs(sql, statement, 3)
            sql.run("COMMIT")
            equal([f"{statement} | 1 | 5"], stats(sql, statement))
        for statement, rows in (("SELECT s FROM t WHERE id > $1", 6), ("UPDATE t SET s = s WHERE id = $1", 2)):
            sql.run(f"PREPARE p AS {statement}; EXECUTE p(2); EXECUTE p(2); DEALLOCATE p")
            equal([f"{statement} | 2 | {rows}"], stats(sql, statement))
        sql.run("ALTER TABLE t ALTER s SET DEFAULT '', ADD CHECK (s = s)")
        equal(["ALTER TABLE t ALTER s SET DEFAULT $1, ADD CHECK (s = s)"], stats(sql, "alter%", "query"))
        for last in ("id", "s"):  # these differ only after the text that is kept
            sql.run("SELECT " + "id, " * 300 + last + " FROM t")
        equal(["1", "1"], stats(sql, "SELECT id, id%", "calls"))
        sql.run("SELECT pg_stat_statements_reset()")
        equal([], stats(other, "insert%"))


@test
def statement_statistics_count_retries():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as other:
        sql.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0); SELECT pg_advisory_lock(1)")
        with ThreadPoolExecutor() as pool:
            write = pool.submit(other.run,
                                "INSERT INTO t SELECT 2, n FROM t WHERE pg_advisory_xact_lock(id) IS NOT NULL")
            until("it has read and waits", lambda: sql.query("SELECT 1 FROM pg_locks WHERE NOT granted").rows)
            sql.run("UPDATE t SET n = (SELECT count(*) FROM t)")
            sql.run("SELECT pg_advisory_unlock(1)")
            write.result()
        equal(["1 | 1 | 1"], stats(sql, "INSERT INTO t SELECT%", "calls, rows, retries"))


@test
def statement_statistics_are_bounded_and_private():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE ROLE app PASSWORD 'secret'; SET application_name = secret; SELECT pg_sleep(0.2)")
        equal([], stats(sql, "%secret%"))
        sql.run(";".join(f"SELECT 1 AS c{n}" for n in range(2500)))
        assert 500 <= len(stats(sql, "%")) <= 1000
        equal(["t"], stats(sql, "SELECT pg_sleep%", "total_exec_time > 150"))
        sql.run("SET ROLE app; SELECT 1 AS mine")
        equal(["<insufficient privilege> | t", "SELECT $1 AS mine | f"],
              stats(sql, "%", "DISTINCT query, queryid IS NULL"))
        fails("42501", lambda: sql.run("SELECT pg_stat_statements_reset()"))
        sql.run("RESET ROLE; GRANT pg_monitor TO app; SET ROLE app")
        equal([], stats(sql, "<insufficient%"))
