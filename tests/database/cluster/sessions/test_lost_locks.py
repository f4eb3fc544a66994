"""Row locks on real nodes: after kill -9, beside a full lock table, and where a statement or a schema change ends."""
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until
from helpers.nodes import leader_of_everything

STATEMENTS = ["UPDATE event SET n = n + 1 WHERE id = {id}",
              "INSERT INTO event VALUES ({id}, 0) ON CONFLICT (id) DO UPDATE SET n = event.n + 1",
              "WITH e AS (UPDATE event SET n = n + 1 WHERE id = {id}) INSERT INTO booking (event) VALUES (0)",
              "SELECT n FROM event WHERE id = {id} FOR UPDATE"]


@test
def a_leaders_crash_fails_open_holders_but_no_statement_outside_a_transaction_block():
    stops, counts = threading.Event(), [0] * 8

    def repeat(number):
        with gateway.connect() as sql:
            while not stops.is_set():
                sql.query(STATEMENTS[number % len(STATEMENTS)].format(id=number + 1))
                counts[number] += 1

    def await_progress():
        goals = [count + 10 for count in counts]
        until("all clients go on", lambda: any(client.done() for client in clients)
              or all(count >= goal for count, goal in zip(counts, goals)), 120)

    with Cluster() as cluster, ThreadPoolExecutor(len(counts)) as pool:
        with cluster[1].connect() as sql:
            sql.query("CREATE TABLE event (id int PRIMARY KEY, n int);"
                      "CREATE TABLE booking (event int REFERENCES event);"
                      "INSERT INTO event SELECT generate_series(0, 8), 0")
        victim = leader_of_everything(cluster)
        gateway = cluster[victim.number % 3 + 1]
        holders = [gateway.connect() for _ in range(2)]
        for holder, statement in zip(holders, ["SELECT FROM event WHERE id = 0 FOR SHARE",
                                               "INSERT INTO booking VALUES (0)"]):
            holder.query(f"BEGIN ISOLATION LEVEL READ COMMITTED; {statement}")
        clients = [pool.submit(repeat, number) for number in range(len(counts))]
        try:
            await_progress()
            victim.kill()
            await_progress()
        finally:
            stops.set()
        for client in clients:
            client.result()
        for holder in holders:
            fails("40001", lambda: holder.query("COMMIT"))
        with gateway.connect() as sql:
            equal([(str(0 if number % 4 == 3 else count),) for number, count in enumerate(counts)],
                  sql.query("SELECT n FROM event WHERE id > 0 ORDER BY id").rows)


@test
def a_full_lock_table_skips_no_lock():
    with Cluster(nodes=1) as cluster:
        batch, first, second = (cluster[1].connect(timeout_s=300) for _ in range(3))
        batch.query("CREATE TABLE item (id int PRIMARY KEY); CREATE TABLE job AS SELECT 1 AS id")
        batch.query("INSERT INTO item SELECT 2 * generate_series(1, 105000)")
        batch.query("BEGIN ISOLATION LEVEL READ COMMITTED")
        batch.query("SELECT count(*) FROM (SELECT FROM item WHERE id <= 208000 FOR UPDATE) t")
        take = "BEGIN; SELECT id FROM job FOR UPDATE SKIP LOCKED"
        equal([[("1",)], []], [worker.query(take).rows for worker in (first, second)])
        second.query("COMMIT")
        fails("55P03", lambda: second.query("SELECT FROM item WHERE id = 208000 FOR SHARE NOWAIT"))
        equal("210000", second.query("SELECT id FROM item WHERE id = 210000 FOR UPDATE NOWAIT").value)
        second.query("BEGIN; INSERT INTO item VALUES (207999); COMMIT")
        equal(["COMMIT", "COMMIT"], [session.query("COMMIT").tag for session in (first, batch)])


@contextlib.contextmanager
def two_sessions(rows):
    with Cluster(nodes=1) as cluster, cluster[1].connect() as holder, cluster[1].connect() as other:
        holder.query("CREATE TABLE t (id int PRIMARY KEY, n int);"
                     f"INSERT INTO t SELECT i, i FROM generate_series(1, {rows}) i")
        yield holder, other


def locked_rows(session):
    free = {row[0] for row in session.query("SELECT id FROM t FOR UPDATE SKIP LOCKED").rows}
    return [int(row[0]) for row in session.query("SELECT id FROM t ORDER BY id").rows if row[0] not in free]


@test
def an_update_keeps_the_locks_of_its_subquery_and_releases_the_other_rows_that_it_has_scanned():
    with two_sessions(50) as (holder, other):
        for rows, expected in (("id IN (3, 40)", [3, 20, 40]), ("id BETWEEN 3 AND 5", [3, 4, 5, 20]),
                               ("id > 48 ORDER BY id DESC", [20, 49, 50])):
            holder.query(f"BEGIN; UPDATE t SET n = n WHERE n = "
                         f"(SELECT 20 + 0 * sum(n) FROM (SELECT n FROM t WHERE {rows} FOR UPDATE) s)")
            equal(expected, locked_rows(other))
            holder.query("COMMIT")


@test
def a_cursor_keeps_the_locks_of_the_rows_that_it_returns_after_a_rollback_to_a_savepoint():
    with two_sessions(2500) as (holder, other):
        holder.query("BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT s;"
                     "DECLARE c CURSOR FOR SELECT id FROM t FOR UPDATE; MOVE 1500 FROM c; ROLLBACK TO s")
        equal([], locked_rows(other))
        holder.query("DECLARE c CURSOR FOR SELECT id FROM t FOR UPDATE; SAVEPOINT s; MOVE 1500 FROM c; ROLLBACK TO s")
        equal("1501", holder.query("FETCH 1 FROM c").value)
        assert 1501 in locked_rows(other)
        equal("COMMIT", holder.query("COMMIT").tag)


@test
def a_rewrite_of_the_table_fails_a_holder_that_has_written_nothing_but_other_changes_spare_it():
    with two_sessions(1) as (holder, other), ThreadPoolExecutor(1) as pool:
        for change in "GRANT SELECT ON t TO PUBLIC", "ALTER TABLE t ADD m int", "CREATE INDEX ON t (n)":
            holder.query("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM t FOR UPDATE")
            changed = pool.submit(other.query, change)
            until("the change ends or waits", lambda: changed.done() or holder.query(
                f"SELECT cardinality(pg_blocking_pids({other.pid})) > 0").value == "t")
            equal("COMMIT", holder.query("COMMIT").tag)
            changed.result()
        for level, new_type in ("SERIALIZABLE", "text"), ("REPEATABLE READ", "int USING n::int"):
            holder.query(f"BEGIN ISOLATION LEVEL {level}; SELECT FROM t FOR UPDATE")
            other.query(f"ALTER TABLE t ALTER n TYPE {new_type}")
            equal([], locked_rows(other))
            fails("40001", lambda: holder.query("COMMIT"))


@test
def a_local_setting_applies_to_the_rows_of_a_locking_query():
    with two_sessions(1) as (holder, _):
        equal([("Asia/Tokyo", "2024-01-01 09:00:00+09")], holder.query(
            "SELECT set_config('timezone', 'Asia/Tokyo', true), timestamptz '2024-01-01Z' FROM t FOR UPDATE").rows)
