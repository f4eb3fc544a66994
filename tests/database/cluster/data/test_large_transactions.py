"""Transactions of more than 64 MiB: their limits, and crashes during their commit.

The crashes run in `make soak`, with CLUSTER_LARGE_ROWS narrow rows."""
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, fails, say, slow, soak, test, within
from cairntest.processes import Cluster, until
from helpers.nodes import check_iterations, metric

TIMEOUT_S = 900
ROWS = int(os.environ.get("CLUSTER_LARGE_ROWS", 200000))
WIDE = "CREATE TABLE wide (id int PRIMARY KEY, v text)"


def insert(sql, size_mb):
    return sql.query(f"INSERT INTO wide SELECT g, repeat('x', 5000) FROM generate_series(1, {200 * size_mb}) g")


@test
def the_limit_follows_the_memory_and_undone_writes_do_not_count():
    with Cluster(1, flags=["--sql-memory=256M"]) as cluster, cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
        sql.query(WIDE)
        sql.run("BEGIN; SAVEPOINT s")
        error = fails("54000", lambda: insert(sql, 100_000), f"limit of {112 << 20} bytes")
        within(error.fields["H"], "Split the work", "--sql-memory")
        sql.query("ROLLBACK TO s")
        insert(sql, 90)
        sql.query("COMMIT")
        equal("90000000", sql.query("SELECT sum(length(v)) FROM wide").value)


@test
def a_leader_refuses_more_than_its_own_memory_allows():
    with Cluster(1, flags=["--sql-memory=16M"]) as cluster:
        cluster.flags[0] = "--sql-memory=1G"
        with cluster.add().connect(timeout_s=TIMEOUT_S) as sql:
            sql.query(WIDE)
            within(fails("54000", lambda: insert(sql, 90), "a leader has no memory").fields["H"], "--sql-memory")
            insert(sql, 1)
            equal("200", sql.query("SELECT count(*) FROM wide").value)


def beside_a_writer(level, rows, other_write, statements):
    """Runs the statements while another session repeats its write, whose %d is a counter."""
    stop = threading.Event()

    def write(node):
        count = 0
        with node.connect(timeout_s=TIMEOUT_S) as other:
            other.query("SET default_transaction_isolation = 'read committed'")
            while not stop.wait(0.02):
                count += 1
                other.run(other_write.replace("%d", str(count)))
        return count
    with Cluster(1, flags=["--sql-memory=1G"]) as cluster, ThreadPoolExecutor(1) as pool:
        with cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
            sql.run("CREATE TABLE t (id int PRIMARY KEY, filled int, hits int);"
                    f"INSERT INTO t SELECT g, 0, 0 FROM generate_series(1, {rows}) g")
            sql.query(f"SET default_transaction_isolation = '{level}'")
            writer = pool.submit(write, cluster[1])
            try:
                for statement in statements:
                    sql.query(statement)
            finally:
                stop.set()
            writes = writer.result()
            equal(str(rows), sql.query("SELECT count(*) FROM t WHERE id > 0 AND filled = 1").value)
            equal(str(writes), sql.query("SELECT sum(hits) FROM t").value)
            assert metric(cluster[1], "cairn_sql_retries_total") < 8


FILL = "UPDATE t SET filled = filled + 1"
HIT = "UPDATE t SET hits = hits + 1 WHERE id = 120000 - %d"
INSERT = "INSERT INTO t VALUES (-%d, 0, 1)"


@slow
def a_write_beyond_the_lock_limits_finishes_beside_a_writer():
    beside_a_writer("read committed", 120000, HIT, [FILL])
    beside_a_writer("read committed", 120000, HIT, ["BEGIN", "SELECT 1 FROM t LIMIT 1", FILL, "COMMIT"])
    lock_first = f"SELECT FROM t WHERE id = 120000 - %d FOR UPDATE; {HIT}"
    beside_a_writer("read committed", 120000, lock_first, ["BEGIN", FILL, "COMMIT"])
    block = f"DO $$ BEGIN {FILL}; EXCEPTION WHEN OTHERS THEN NULL; END $$"
    beside_a_writer("serializable", 120000, HIT, ["BEGIN", block, "COMMIT"])


@slow
def a_large_write_takes_its_table_lock_without_a_repetition():
    rows = 110000
    with Cluster(1, flags=["--sql-memory=1G"]) as cluster, ThreadPoolExecutor(1) as pool:
        with cluster[1].connect(timeout_s=TIMEOUT_S) as sql, cluster[1].connect(timeout_s=TIMEOUT_S) as other:
            sql.run("CREATE SEQUENCE s; CREATE TABLE t (id int PRIMARY KEY, filled int, hits int);"
                    f"INSERT INTO t SELECT g, 0, 0 FROM generate_series(1, {rows}) g")
            sql.run("BEGIN; UPDATE t SET filled = nextval('s')")
            equal(f"1 {rows}", sql.query("SELECT min(filled) || ' ' || max(filled) FROM t").value)
            other.query("SET lock_timeout = '100ms'")
            fails("55P03", lambda: other.query("INSERT INTO t VALUES (0, 0, 0)"), "lock timeout")
            sql.query("ROLLBACK")

            # The other writer commits after the snapshot, and is gone when the table lock is taken.
            other.run(f"BEGIN; UPDATE t SET hits = 1 WHERE id IN (1, {rows})")
            fill = pool.submit(sql.run, f"BEGIN ISOLATION LEVEL READ COMMITTED; {FILL}; COMMIT")
            with cluster[1].connect(timeout_s=TIMEOUT_S) as witness:
                waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted"
                until("the large write waits", lambda: witness.query(waiting).value == "1", TIMEOUT_S)
            other.query("COMMIT")
            fill.result()
            equal(f"{rows} 2", sql.query("SELECT sum(filled) || ' ' || sum(hits) FROM t").value)


@test
def a_serializable_write_finishes_beside_inserts_or_is_told_to_lock_the_table():
    beside_a_writer("serializable", 10000, INSERT, [FILL])
    with Cluster(1) as cluster, cluster[1].connect(timeout_s=TIMEOUT_S) as sql, cluster[1].connect() as other:
        sql.query("CREATE TABLE t AS SELECT 0 AS filled FROM generate_series(1, 10000)")
        sql.run(f"BEGIN; SELECT 1 FROM t LIMIT 1; {FILL}")
        other.query("INSERT INTO t VALUES (0)")
        within(fails("40001", lambda: sql.query("COMMIT")).fields["H"], "LOCK TABLE")
        sql.query("CREATE TABLE u (v int)")
        sql.run("BEGIN; INSERT INTO u VALUES (1)")
        other.query("ALTER TABLE u ADD CHECK (v > 1)")
        error = fails("40001", lambda: sql.query("COMMIT"), "schema change")
        assert "read committed" not in error.fields.get("H", "")


def crash(victim_leads, acknowledged):
    # The test picks its victim in advance, so a busy machine must not move the leaders.
    with Cluster(flags=["--sql-memory=2G", "--min-election-timeout=4s"]) as cluster, ThreadPoolExecutor(1) as pool:
        with cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
            sql.run("CREATE TABLE t (id int PRIMARY KEY, k int); CREATE INDEX ON t (k);"
                    f"INSERT INTO t SELECT g, g FROM generate_series(1, {ROWS}) g")
        leader = cluster.clock_leader()
        until("the leaders gather", lambda: cluster.leader() is leader, TIMEOUT_S)
        gateway, witness = (node for node in cluster.nodes if node is not leader)
        with gateway.connect(timeout_s=TIMEOUT_S) as sql:
            sql.run("BEGIN; UPDATE t SET k = -k")
            goal = metric(leader, "cairn_store_proposals_total") + ROWS // 3000  # two thirds of the pieces
            commit = pool.submit(sql.query, "COMMIT")
            until("the time to kill", lambda: commit.done() or (
                not acknowledged and metric(leader, "cairn_store_proposals_total") >= goal), TIMEOUT_S)
            killed = (leader if victim_leads else gateway).kill()
            problem = commit.exception()
        assert problem is None or (isinstance(problem, pgwire.Lost) and not victim_leads), problem
        with witness.connect(timeout_s=TIMEOUT_S) as sql:
            changed = until("an answer", lambda: sql.query("SELECT count(*) FROM t WHERE k + id = 0").value, TIMEOUT_S)
            assert changed == str(ROWS) or (problem and changed == "0"), changed
            for low, high, count in (-ROWS, -1, int(changed)), (1, ROWS, ROWS - int(changed)):
                equal(str(count), sql.query(f"SELECT count(*) FROM t WHERE k BETWEEN {low} AND {high}").value)
        say(f"{changed} rows changed, readable {time.monotonic() - killed:.0f} s after the kill")
        for node in witness, gateway if victim_leads else leader:
            check_iterations(node, 200)


@soak("CLUSTER_LARGE_ROWS")
def a_leader_killed_while_preparing_does_not_fail_the_commit():
    crash(victim_leads=True, acknowledged=False)


@slow
def a_leader_killed_after_the_acknowledgement_loses_nothing():
    crash(victim_leads=True, acknowledged=True)


@slow
def a_gateway_killed_while_preparing_leaves_all_or_nothing():
    crash(victim_leads=False, acknowledged=False)


@soak("CLUSTER_LARGE_ROWS")
def a_gateway_killed_after_the_acknowledgement_loses_nothing():
    crash(victim_leads=False, acknowledged=True)
