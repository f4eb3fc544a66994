"""What applications and their tools rely on and PostgreSQL cannot record: counters, the hint of 40001,
and addresses and collations in feeds and backups."""
import os
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, soak, test, within
from cairntest.ports import free_ports, is_listening
from cairntest.processes import Cluster, spawn, temporary_directory, until
from helpers.feeds import brief, run_feed
from helpers.nodes import cairn
from helpers.statements import sqlstate_of

_cluster = None


def finish():
    if _cluster is not None:
        _cluster.kill_all()


def connect(**options):
    global _cluster
    if _cluster is None:
        _cluster = Cluster(nodes=1).start()
    return _cluster[1].connect(**options)


@test
def transactions_are_counted_in_their_database():
    counts = ("SELECT concat_ws(' ', numbackends, xact_commit, xact_rollback) FROM pg_stat_database "
              "WHERE datname = 'counted'")
    with connect() as observer:
        observer.run("CREATE DATABASE counted")
        equal("0 0 0", observer.query(counts).value)
        with connect(database="counted") as sql:
            for statement in ("CREATE TABLE t (a int PRIMARY KEY)", "SELECT 1",
                              "BEGIN; INSERT INTO t VALUES (1); SELECT 1; COMMIT", "BEGIN; DELETE FROM t; ROLLBACK"):
                sql.run(statement)
            sql.prepare("read", "SELECT * FROM t")
            sql.execute("read")
            equal("23505", sqlstate_of(sql.run, "BEGIN; INSERT INTO t VALUES (1)"))
            sql.run("ROLLBACK")
            equal("1 4 2", observer.query(counts).value)


@test
def a_deadlock_is_counted_once_in_its_database():
    with connect() as observer:
        observer.run("CREATE DATABASE locked")
        with connect(database="locked") as a, connect(database="locked") as b, ThreadPoolExecutor(1) as pool:
            a.run("SELECT pg_advisory_lock(1)")
            b.run("SELECT pg_advisory_lock(2)")
            waiter = pool.submit(a.run, "SELECT pg_advisory_lock(2)")
            until("a waits", lambda: observer.query(f"SELECT pg_blocking_pids({a.pid})").value != "{}")
            equal("40P01", sqlstate_of(b.run, "SELECT pg_advisory_lock(1)"))
            b.run("SELECT pg_advisory_unlock_all()")
            waiter.result()
        equal("locked 1", observer.query("SELECT datname || ' ' || deadlocks FROM pg_stat_database "
                                         "WHERE deadlocks > 0").value)


def hint_after_write_skew(node, begin, before="SELECT"):
    """None if both transactions commit."""
    with node.connect(database="My App") as a, node.connect(database="My App") as b:
        a.run("CREATE TABLE IF NOT EXISTS t (a int)")
        for sql in (a, b):
            sql.run(before)
            sql.run(f"{begin}; SELECT count(*) FROM t; INSERT INTO t VALUES (1)")
        a.run("COMMIT")
        try:
            b.run("COMMIT")
        except pgwire.PgError as error:
            equal("40001", error.sqlstate)
            return error.fields["H"]
    return None


@test
def the_hint_of_a_serialization_failure_is_a_statement_that_prevents_it():
    plain, choice = "The transaction might succeed if retried.", "SET default_transaction_isolation = serializable"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin:
        node = cluster[1]
        admin.run('CREATE DATABASE "My App"')
        hint = hint_after_write_skew(node, "BEGIN")
        within(hint, "ALTER ROLE ALL SET default_transaction_isolation")
        equal(plain, hint_after_write_skew(node, "BEGIN ISOLATION LEVEL SERIALIZABLE"))
        equal(plain, hint_after_write_skew(node, "BEGIN; SET transaction_isolation = serializable"))
        equal(plain, hint_after_write_skew(node, "BEGIN", choice))
        equal(hint, hint_after_write_skew(node, "BEGIN", f"{choice}; RESET ALL"))
        equal(hint, hint_after_write_skew(node, "BEGIN", "BEGIN ISOLATION LEVEL SERIALIZABLE; COMMIT"))
        admin.run(f"ALTER ROLE ALL {choice}")
        equal(plain, hint_after_write_skew(node, "BEGIN"))
        admin.run(hint[hint.index("ALTER"):hint.index(" and reconnect")])
        equal(None, hint_after_write_skew(node, "BEGIN"))
        equal(plain, hint_after_write_skew(node, "BEGIN ISOLATION LEVEL SERIALIZABLE"))


@test
def settings_for_all_roles_and_storage_modes_reach_backups():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql:
        sql.run("ALTER ROLE ALL SET default_transaction_isolation = 'read committed'")
        sql.run("CREATE TABLE t (body text); ALTER TABLE t ALTER body SET STORAGE MAIN")
        cairn(source, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as sql:
            equal("read committed", sql.query("SHOW transaction_isolation").value)
            equal("m", sql.query("SELECT attstorage FROM pg_attribute WHERE attrelid = 't'::regclass").value)


@test
def live_tuples_are_those_that_analyze_counted():
    with connect() as sql:
        sql.run("CREATE TABLE counted AS SELECT generate_series(1, 30)")
        sql.run("ANALYZE counted")
        equal("30", sql.query("SELECT pg_stat_get_live_tuples('counted'::regclass)").value)


@test
def the_usual_query_for_a_primary_key_lists_its_columns_in_order():
    """MediaWiki's updater relies on that, although the query has no ORDER BY."""
    with connect() as sql:
        sql.run("CREATE TABLE keyed (a int, b int, c int, d int, PRIMARY KEY (a, b, d))")
        found = sql.query("SELECT a.attname FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND "
                          "a.attnum = ANY (i.indkey) WHERE i.indrelid = 'keyed'::regclass AND i.indisprimary")
        equal(["a", "b", "d"], [row[0] for row in found.rows])


@test
def an_index_on_a_cidr_is_searched_with_an_inet():
    with connect() as sql:
        sql.run("CREATE TABLE route (net cidr PRIMARY KEY); INSERT INTO route VALUES ('10/8'), ('11/8')")
        within(str(sql.query("EXPLAIN SELECT * FROM route WHERE net = '10/8'").rows), "Index Cond")
        for condition, count in (("= '10/8'", "1"), ("= '10.0.0.1/8'", "0"),
                                 ("> '10.0.0.1/8'", "1"), ("IN ('10/8', '11/8')", "2")):
            equal(count, sql.query(f"SELECT count(*) FROM route WHERE net {condition}").value, condition)


@test
def addresses_and_collations_reach_feeds_and_backups():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql:
        sql.run('CREATE TABLE t (id inet PRIMARY KEY, net cidr UNIQUE, name text COLLATE "C")')
        sql.run("INSERT INTO t VALUES ('::1', '10/8', 'É')")
        equal(["reset", {"id": "::1", "net": "10.0.0.0/8", "name": "É"}],
              brief(run_feed(source, "t", "--initial-scan", "--name=f")))
        cairn(source, "backup", f"--to={backups}")
        sql.run("DELETE FROM t")
        equal([("deleted", "::1")], brief(run_feed(source, "--name=f")))
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as sql:
            equal("::1/128É", sql.query("SELECT id || lower(name) FROM t WHERE net = '10/8'").value)


@soak("CLUSTER_PROGRAMS")
def postgres_exporter_scrapes_a_node_without_an_error():
    with Cluster() as cluster:
        port = free_ports(1)
        source = f"postgresql://postgres@127.0.0.1:{cluster[2].port}/cairn?sslmode=disable"
        exporter = spawn(["prometheus-postgres-exporter", f"--web.listen-address=127.0.0.1:{port}"],
                         env=os.environ | {"DATA_SOURCE_NAME": source}, stderr=subprocess.PIPE, text=True)
        try:
            until("the exporter listens", lambda: is_listening(port))
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=60) as response:
                metrics = response.read().decode()
        finally:
            exporter.kill()
        within(metrics, "\npg_up 1\n", "\npg_exporter_last_scrape_error 0\n", "\npg_stat_database_xact_commit{")
        equal([], [line for line in exporter.communicate()[1].splitlines() if "level=error" in line.lower()])
