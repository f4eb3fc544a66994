"""Row, table and advisory locks, with each session on another node. CLUSTER_LOCKS_REFERENCE=1 checks the expected
answers against a temporary PostgreSQL."""
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, soak, test
from cairntest.postgres import Postgres
from cairntest.processes import Cluster, spawn, until
from helpers.clients import client
from helpers.lock_scenarios import SCHEMA, Sessions, answer, scenarios


def check_open_grants_block_nobody(sessions):
    sessions.observer.query("CREATE ROLE staff; CREATE USER app IN ROLE staff; GRANT SELECT ON job TO staff;"
                            "CREATE DATABASE own OWNER app; GRANT ALL ON note TO app WITH GRANT OPTION")
    for change in ("ALTER ROLE app PASSWORD 'x'", "ALTER DATABASE own SET work_mem = '1MB'",
                   "GRANT SELECT ON note TO PUBLIC", "ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO staff"):
        for name in "bs":
            sessions.play(change, [f"{name}: BEGIN; SET LOCAL ROLE app; {change}",
                                   "a: CREATE USER other; DROP USER other",
                                   "a: ALTER ROLE staff NOLOGIN",
                                   f"{name}: COMMIT -> 40001"])
    sessions.play("an open change keeps no privilege that is revoked", [
        "a: BEGIN; SET LOCAL ROLE app; ALTER ROLE app PASSWORD 'x'; SELECT FROM job",
        "s: REVOKE staff FROM app",
        "a: SELECT FROM job -> 40001"])
    for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"):
        sessions.play(f"grants on tables do not abort an open change at {level}", [
            f"b: BEGIN ISOLATION LEVEL {level}; SET LOCAL ROLE app; ALTER ROLE app SET work_mem = '2MB'",
            "a: GRANT SELECT ON job TO staff",
            "b: GRANT SELECT ON note TO staff",
            "a: BEGIN; GRANT INSERT ON job TO staff",
            "b: COMMIT -> waits",
            "a: COMMIT -> COMMIT",
            "b -> COMMIT"])


def check_table_lock_excludes(nodes, rounds=10):
    """Holders number rows by counting them, beside writers that take no explicit lock."""
    def work(number):
        with nodes[number % len(nodes)].connect() as sql:
            for _ in range(rounds):
                if number < len(nodes):
                    sql.query("BEGIN; LOCK ledger IN EXCLUSIVE MODE; INSERT INTO ledger SELECT count(*) FROM ledger")
                    sql.query("COMMIT")
                else:
                    sql.query("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO ledger VALUES (NULL)")
                    sql.query("COMMIT")

    with nodes[0].connect() as sql, ThreadPoolExecutor(2 * len(nodes)) as pool:
        sql.query("CREATE TABLE ledger (n int UNIQUE)")
        list(pool.map(work, range(2 * len(nodes))))
        equal(f"{2 * len(nodes) * rounds}|{len(nodes) * rounds}", answer(sql, "SELECT count(*), count(n) FROM ledger"))


def check_copy_waits_for_migration(nodes):
    with nodes[0].connect() as holder, nodes[2].connect() as observer:
        for column, copy in (("x", "COPY ledger (n) FROM STDIN"), ("y", "COPY ledger (n) TO STDOUT")):
            holder.query(f"BEGIN; LOCK ledger; ALTER TABLE ledger ADD {column} int")
            psql = spawn(client("psql", nodes[1], "-c", copy), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT, text=True)
            until("COPY waits", lambda: answer(observer, "SELECT count(*) FROM pg_locks WHERE NOT granted") == "1")
            holder.query("COMMIT")
            output = psql.communicate("-1\n", timeout=60)[0]
            equal(0, psql.returncode, output)
        assert "-1" in output.split(), output


@test
def locks_behave_as_in_postgresql_through_any_node():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(SCHEMA)
        code, text = cluster.cairn("range", "split", "/101/1/3")
        equal(0, code, text)
        for title, lines in scenarios():
            sessions.play(title, lines)
        sessions.play("unlike PostgreSQL's, pg_locks lists granted row locks", [
            "a: BEGIN; SELECT id FROM job WHERE id = 1 FOR SHARE; UPDATE job SET n = 1 WHERE id = 3",
            "b: SELECT relation::regclass, mode FROM pg_locks WHERE locktype = 'tuple' ORDER BY 2"
            " -> job|ExclusiveLock job|RowShareLock"])
        sessions.play("unlike in PostgreSQL, a row that is replaced under its key counts as updated", [
            "a: BEGIN; DELETE FROM job WHERE id > 1; INSERT INTO job VALUES (2, 'new', 20, 5), (3, 'done', 30, 5)",
            "b: UPDATE job SET n = n + 1 WHERE state = 'new' RETURNING id, n -> waits",
            "a: COMMIT",
            "b -> 2|6"])
        sessions.play("unlike in PostgreSQL, a table lock moves a serializable snapshot", [
            "s: BEGIN; SELECT FROM note",
            "a: UPDATE job SET n = 1",
            "s: LOCK job; SELECT sum(n) FROM job -> 3"])
        check_table_lock_excludes(cluster.nodes)
        check_copy_waits_for_migration(cluster.nodes)
        check_open_grants_block_nobody(sessions)
        with cluster[1].connect() as holder:
            holder.query("BEGIN; LOCK job")
        equal("3", answer(sessions.connections["b"], "SELECT count(*) FROM job"))


@test
def an_earlier_schema_change_on_another_node_does_not_abort_read_committed():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(SCHEMA)
        statements = ["SELECT count(c0) FROM note -> 0", "INSERT INTO note VALUES (1, 2) -> INSERT 0 1",
                      "DELETE FROM job WHERE id = 3 -> DELETE 1", "UPDATE note SET job = 1 -> UPDATE 0"]
        for i, statement in enumerate(statements):
            sessions.play(statement, [
                "b: SELECT FROM job, note",
                f"a: ALTER TABLE note ADD c{i} int",
                f"b: BEGIN; SELECT pg_advisory_xact_lock({i}); UPDATE job SET n = n + 1 WHERE id = 1",
                f"b: {statement}",
                f"c: SELECT pg_try_advisory_xact_lock({i}) -> f",
                "c: SELECT n FROM job WHERE id = 1 FOR UPDATE -> waits",
                "b: COMMIT",
                "c -> 1"])
        sessions.play("no range of a view or a sequence is read, and yet its change is noticed in time", [
            "b: CREATE VIEW shown AS SELECT id FROM job; CREATE SEQUENCE serial",
            "b: SELECT nextval('serial') FROM shown",
            "a: GRANT SELECT ON shown, serial TO PUBLIC",
            "b: BEGIN; INSERT INTO note VALUES (1, 2)",
            "b: SELECT id FROM shown ORDER BY id -> 1 2 3",
            "b: COMMIT -> COMMIT",
            "b: SELECT nextval('serial')",
            "a: REVOKE SELECT ON serial FROM PUBLIC",
            "b: BEGIN; INSERT INTO note VALUES (2, 2)",
            "b: SELECT nextval('serial') > 0 -> t",
            "b: COMMIT -> COMMIT"])
        sessions.play("a node forgets the table whose name it gives to a new one", [
            "a: CREATE TABLE reused (n int); CREATE SEQUENCE counter",
            "a: SELECT FROM reused",
            "b: DROP TABLE reused",
            "a: CREATE TABLE reused (n int)",
            "s: BEGIN; SELECT FROM job",
            "s: INSERT INTO reused VALUES (nextval('counter')) RETURNING n -> 1"])
        sessions.play("a table that was only tried in binding does not abort the transaction", [
            "b: DROP TABLE reused; CREATE TABLE reused (n int, t text)",
            "s: BEGIN; SELECT FROM job",
            "s: INSERT INTO reused VALUES (nextval('counter'), 'new') RETURNING n -> 2",
            "s: COMMIT"])
        sessions.play("a change waits for an earlier writer", [
            "b: BEGIN; INSERT INTO note VALUES (1, 2)",
            "a: CREATE INDEX ON note (job) -> waits",
            "b: INSERT INTO note VALUES (2, 2); DELETE FROM note; COMMIT -> COMMIT",
            "a -> CREATE INDEX"])
        client = sessions.connections["b"]
        client.query("BEGIN; SELECT FROM note")
        sessions.observer.query("ALTER TABLE note ADD extended int")
        equal([("7",)], client.query("INSERT INTO note (id, extended) VALUES (1, $1) RETURNING extended", 7).rows)


@test
def a_table_lock_holds_against_a_node_that_does_not_answer():
    with Cluster() as cluster:
        holder = cluster[1].connect()
        holder.query(SCHEMA)
        endings = {"": "COMMIT", "CREATE TABLE other ();": "COMMIT", "SELECT FROM job;": "SELECT 1 FROM note; COMMIT"}
        writers = [cluster[3].connect() for _ in endings]
        for i, (writer, beginning) in enumerate(zip(writers, endings)):
            writer.query(f"BEGIN ISOLATION LEVEL READ COMMITTED; {beginning} INSERT INTO note VALUES ({i})")
        cluster[3].process.send_signal(signal.SIGSTOP)
        holder.query("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO note VALUES (10); LOCK note IN SHARE MODE")
        cluster[3].process.send_signal(signal.SIGCONT)
        with cluster[3].connect() as late:
            late.query("SET lock_timeout = 20")
            equal("55P03", answer(late, "DELETE FROM note"))
        for writer, ending in zip(writers, endings.values()):
            equal("40001", answer(writer, ending))
        equal("10", answer(holder, "COMMIT; SELECT id FROM note"))
        if os.environ.get("CLUSTER_LOCKS_LEASE"):  # waits for the lease, so it is left to the soak
            doomed = cluster[3].connect()
            doomed.query("BEGIN; LOCK note")
            cluster[3].kill()
            equal("10", answer(holder, "SELECT id FROM note"))


@soak("CLUSTER_LOCKS_REFERENCE")
def postgresql_gives_the_expected_answers():
    with Postgres() as server:
        sessions = Sessions([server])
        sessions.observer.query(SCHEMA)
        for title, lines in scenarios():
            sessions.play(title, lines)
