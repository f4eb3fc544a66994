"""Schema changes beside READ COMMITTED writers: whom they wait for, whom they spare, and why no index or constraint
is wrong afterwards. Sessions a, b and c are on nodes 1, 2 and 3."""
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, say, slow, test
from cairntest.migrations import CHANGES, Writers, create_tables
from cairntest.processes import Cluster, SLOW, until
from helpers.lock_scenarios import SCHEMA, Sessions, answer
from helpers.nodes import metric

TABLES = """DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE log (n int);
CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20), (3, 30);""" + SCHEMA
CLOSE_GATE, OPEN_GATE = "c: select pg_advisory_lock(1)", "c: select pg_advisory_unlock(1)"
GATE = "pg_advisory_xact_lock(1) is not null"
FILL = "alter table t add r float8 not null default random()"


def play(cluster, sessions, title, lines):
    sessions.observer.query(TABLES)
    for connection in sessions.connections.values():  # its node caches the new tables
        connection.query("DISCARD TEMP; SELECT FROM t, log")
    sessions.play(title, lines)
    status, *output = cluster.cairn("check")
    equal(0, status, f"{title}: {output}")


def during_job(change, *lines):
    """Session b runs the lines after the job has begun, and before it reads a row. Session a runs the job."""
    return ["c: begin; select from t where id = 3 for key share", f"a: {change} -> waits", *lines, "c: commit"]


@test
def compatible_changes_neither_await_nor_fail_a_writer():
    changes = ("grant select on t, log to public", "revoke all on t, log from public", "comment on table t is 'x'",
               "alter table t add w int default 7", "alter table t alter v set statistics 10",
               "alter index t_pkey rename to k")
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(cluster, sessions, "one transaction outlasts them all", ["b: begin", *(
            line for change in changes for line in (
                "b: update t set v = v + 1 where id = 1; insert into log values (1)", f"a: {change} -> succeeds")),
            "b: select w from t where id = 1 -> 7", "b: commit -> COMMIT",
            "c: select v, (select count(*) from log) from t where id = 1 -> 16|6"])
        sessions.observer.query("create role guest")
        play(cluster, sessions, "the next statement sees the change, even if it reads nothing", [
            "a: grant usage on schema public to guest; grant insert on log to guest",
            "b: begin; set local role guest; insert into log values (1); savepoint s",
            "a: revoke insert on log from guest -> REVOKE", "b: insert into log values (2) -> 42501",
            "b: rollback to s; commit -> COMMIT", "b: select n from log -> 1"])
        trigger = ("create or replace function f() returns trigger language plpgsql "
                   "as 'begin new.v = {}; return new; end'")
        play(cluster, sessions, "so does an update of the row that the previous statement locked", [
            f"a: {trigger.format(1)}; create trigger f before update on t for each row execute function f()",
            "b: begin; select from t where id = 1 for update", f"a: {trigger.format(2)}",
            "b: update t set v = 0 where id = 1 returning v -> 2", "b: commit -> COMMIT"])
        play(cluster, sessions, "passing a fence does not keep a stale descriptor in the cache", [
            "b: begin; insert into t values (4, 40)", "a: alter table t add w int default 7",
            "b: commit -> COMMIT", "b: select * from t where id = 4 -> 4|40|7"])
        play(cluster, sessions, "a deferred foreign key is checked", [
            "a: alter table log add foreign key (n) references t initially deferred",
            "b: begin; insert into log values (4); insert into t values (4, 40)",
            "a: grant select on t, log to public -> GRANT", "b: commit -> COMMIT"])
        play(cluster, sessions, "a spared writer goes on to change the catalog", [
            "b: begin; insert into t values (4, 40)", "a: grant select on t to public -> GRANT",
            "b: create temp table scratch (n int)", "b: update t set v = 0 -> UPDATE 4", "b: commit -> COMMIT"])
        play(cluster, sessions, "a writer that has changed the catalog is awaited", [
            "b: begin; create temp table scratch (n int); insert into t values (4, 40)",
            "a: grant select on t to public -> waits", "b: commit -> COMMIT", "a -> GRANT"])
        for change in changes[0], changes[4]:
            play(cluster, sessions, "a session that waits for a row of the migration does not delay it", [
                f"a: begin; update t set v = 11 where id = 1; {change}",
                "b: begin", "b: update t set v = v + 1 where id = 1 -> waits", "a: commit -> COMMIT", "b -> UPDATE 1",
                "b: commit -> COMMIT", "c: select v from t where id = 1 -> 12"])
        play(cluster, sessions, "a change that was rolled back concerns no writer", [
            "a: begin; grant select on t to public; savepoint s; alter table t drop v; truncate log; rollback to s",
            "b: begin; insert into t values (4, 40); insert into log values (1)", "a: commit -> COMMIT",
            "b: commit -> COMMIT"])


@test
def no_spared_writer_damages_an_index():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(cluster, sessions, "an earlier writer is awaited, and a later one outlasts the publication", [
            "b: begin; update t set v = 11 where id = 1", "a: create index on t (v) -> waits",
            "c: begin; update t set v = 21 where id = 2", "b: update t set v = 12 where id = 1; commit -> COMMIT",
            "a -> CREATE INDEX", "c: update t set v = 22 where id = 2; commit -> COMMIT"])
        play(cluster, sessions, "an old statement finds the row of a new writer", [
            CLOSE_GATE, "b: begin",
            f"b: update t set v = v + 1 where id = (select 2 from t where id = 1 and {GATE}) -> waits",
            "a: create index on t (v) -> waits", "s: update t set v = 25 where id = 2", OPEN_GATE, "b -> UPDATE 1",
            "b: commit -> COMMIT", "a -> CREATE INDEX", "a: select v from t where id = 2 -> 26"])
        play(cluster, sessions, "the end of REINDEX waits for those who rely on the original", [
            "a: create index on t (v)", *during_job("reindex table t", "b: begin; update t set v = 11 where id = 1"),
            "a -> waits for b", "b: commit -> COMMIT", "a -> REINDEX"])
        local = Sessions([cluster[1]])  # so that the function finds the new descriptor in the cache
        play(cluster, local, "a function reads with the new descriptor, and its caller writes with the old", [
            f"a: create function f() returns int language plpgsql as "
            f"$$begin perform {GATE}; perform from t; return 2; end$$",
            CLOSE_GATE, "b: begin; select from t", "b: update t set v = v + 1 where id = (select f()) -> waits",
            "a: create index on t (v) -> waits", "s: update t set v = 25 where id = 2", OPEN_GATE, "b -> UPDATE 1",
            "b: commit -> COMMIT", "a -> CREATE INDEX", "a: select v from t where id = 2 -> 26"])


@test
def a_job_that_is_cancelled_while_it_waits_stays_undone():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(TABLES)
        for_writer = ["b: begin; update t set v = v + 1", "a: create index on t (v) -> waits"]
        in_slice = [CLOSE_GATE, f"a: alter table t add check (case id when 1 then {GATE} end) -> waits"]
        for beginning, ending in ((for_writer, ["b: commit -> COMMIT", "a -> 57014"]),
                                  (for_writer, ["a -> 57014", "b: commit -> COMMIT"]),
                                  (in_slice, [OPEN_GATE, "a -> 57014"])):
            for line in beginning:
                sessions.step(line)
            sessions.step(f"c: cancel job {sessions.observer.query('show jobs').rows[-1][0]}")
            for line in ending:
                sessions.step(line)
            equal("taken back", sessions.observer.query("show jobs").rows[-1][3])
        equal("t_pkey", answer(sessions.observer, "select indexname from pg_indexes where tablename = 't'"))
        equal(0, *cluster.cairn("check"))


@test
def a_job_that_has_timed_out_answers_before_its_undo_gets_the_lock():
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        cancel = f"c: select pg_cancel_backend({sessions.connections['a'].pid})"
        for change, timeout, ending in (
                ("alter table t add constraint k check (v < 100)", "1s", ["a -> 55P03"]),
                ("create index if not exists k on t (v)", "0", [cancel, "a -> 57014"])):
            sessions.observer.query(TABLES)
            for line in (f"a: set lock_timeout = '{timeout}'", "b: begin; update t set v = 11 where id = 1",
                         f"a: {change} -> waits", "b: lock t in exclusive mode", *ending):
                sessions.step(line)
            equal("running", sessions.observer.query("show jobs").rows[-1][3], change)
            for line in "a: reset lock_timeout", f"a: {change} -> waits", "b: commit -> COMMIT", "a -> succeeds":
                sessions.step(line)
            equal(["taken back", "done"], [job[3] for job in sessions.observer.query("show jobs").rows[-2:]], change)
        equal(0, *cluster.cairn("check"))


@slow
def another_node_undoes_a_job_whose_failure_was_reported():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(TABLES)
        for line in ("a: set lock_timeout = '1s'", "b: begin; update t set v = 11 where id = 1",
                     "a: alter table t add check (v < 100) -> waits", "b: lock t in exclusive mode", "a -> 55P03"):
            sessions.step(line)
        cluster[1].kill()
        answer(sessions.connections["b"], "rollback")
        with cluster[3].connect() as sql:
            until("the job ends", lambda: sql.query("show jobs").rows[-1][3] != "running", 90 * SLOW, 0.2)
            equal("INSERT 0 1", answer(sql, "insert into t values (4, 400)"))


@test
def the_victim_of_a_deadlock_is_not_the_migration():
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        play(cluster, sessions, "table locks", [
            "a: begin; alter table log add m int", "b: begin; update t set v = 0",
            "b: insert into log values (1) -> waits", "a: create table child (id int references t) -> CREATE TABLE",
            "b -> 40P01", "a: commit -> COMMIT"])
        play(cluster, sessions, "advisory locks on one node", [
            "a: begin; create table u (n int); select pg_advisory_xact_lock(1)",
            "c: begin; select pg_advisory_xact_lock(2)", "c: select pg_advisory_xact_lock(1) -> waits",
            "a: select pg_advisory_xact_lock(2) -> succeeds", "c -> 40P01", "a: commit -> COMMIT"])


@test
def no_spared_writer_violates_a_constraint():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query("create schema side; create domain side.known as int not null")
        for change, row, error in (("t add check (v < 100)", "t values (4, 400)", "23514"),
                                   ("t alter v set not null", "t values (4, null)", "23502"),
                                   ("t add unique (v)", "t values (4, 10)", "23505"),
                                   ("log add m int not null", "log values (1)", "23502"),
                                   ("log add m side.known", "log values (1)", "23502")):
            play(cluster, sessions, change, [
                f"b: begin; insert into {row}", f"a: alter table {change} -> waits", "b: commit -> COMMIT",
                f"a -> {error}"])
        play(cluster, sessions, "VALIDATE can rely on a constraint that is not valid", [
            "b: begin; insert into t values (4, 400)",
            "a: alter table t add constraint k check (v < 100) not valid -> waits",
            "b: commit -> COMMIT", "a -> ALTER TABLE", "a: alter table t validate constraint k -> 23514"])


@test
def writers_that_remove_duplicates_beside_a_unique_build_do_not_fail():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for other in "c", "s":
            play(cluster, sessions, f"session {other} gives up the same value in a statement by itself", [
                "b: update t set v = 0", "b: begin; update t set v = 3 where id = 3",
                "a: create unique index on t (v) -> waits", "b: update t set v = 2 where id = 2",
                f"{other}: update t set v = 1 where id = 1 -> waits", "b: commit -> COMMIT",
                f"{other} -> UPDATE 1", "a -> CREATE INDEX"])


@test
def a_backfill_returns_to_locked_rows():
    filled = "a: select count(r), count(distinct r) from t"
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(cluster, sessions, "a row that is held and never written", [
            *during_job(FILL, "b: begin; select from t where id = 2 for update"), "a -> waits for b",
            "c: update t set v = 0 where id <> 2 -> UPDATE 2", "b: update t set v = 1 where id = 1 -> UPDATE 1",
            "b: commit -> COMMIT", "a -> ALTER TABLE", f"{filled} -> 3|3"])
        play(cluster, sessions, "rows that are updated, moved and deleted", [
            *during_job(f"{FILL} unique", "b: begin; update t set id = 0 where id = 2",
                        "b: update t set v = 0 where id = 1"),
            "a -> waits for b", "b: delete from t where id = 1; commit -> COMMIT", "a -> ALTER TABLE",
            f"{filled} -> 2|2"])
        play(cluster, sessions, "a unique index waits for a writer that gives up a key", [
            *during_job("create unique index on t (v)", "b: begin; update t set v = 21 where id = 2"),
            "a -> waits for b", "b: commit -> COMMIT", "a -> CREATE INDEX"])
        play(cluster, sessions, "a unique index fails, and not the writer of a duplicate", [
            *during_job("create unique index on t (v)", "b: begin; insert into t values (4, 10)"),
            "a -> waits for b", "b: commit -> COMMIT", "a -> 23505"])


@slow
def the_wait_for_a_skipped_row_ends_at_a_timeout_or_a_deadlock():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(cluster, sessions, "lock_timeout ends the wait", [
            "a: set lock_timeout = '3s'", *during_job(FILL, "b: begin; select from t where id = 2 for update"),
            "a -> 55P03", "a: reset lock_timeout", "b: update t set v = 0; commit -> COMMIT",
            "a: select r from t -> 42703"])
        play(cluster, sessions, "the holder of the row needs a lock of the client", [
            "a: select pg_advisory_lock(1)", *during_job(FILL, "b: begin; select from t where id = 2 for update"),
            "a -> waits for b", "b: select pg_advisory_xact_lock(1) -> 40P01", "a -> ALTER TABLE"])


@slow
def another_node_fills_the_rows_that_a_dead_one_skipped():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(TABLES)
        with cluster[3].connect() as observer:
            for line in during_job(FILL, "b: begin; select from t where id = 2 for update"):
                sessions.step(line)
            until("the other rows are filled", lambda: observer.query("show jobs").rows[-1][2] == "3")
            cluster[1].kill()
            answer(sessions.connections["b"], "rollback")
            until("the job is adopted", lambda: observer.query("show jobs").rows[-1][3] == "done", 90 * SLOW, 0.2)
            equal("3", answer(observer, "select count(distinct r) from t"))


@slow
def a_writer_on_a_silent_node_cannot_commit_behind_the_backfill():
    with Cluster() as cluster, cluster[1].connect(timeout_s=90 * SLOW) as migration:
        migration.query(TABLES)
        silent = next(node for node in cluster.nodes[1:] if node is not cluster.leader())
        writer = silent.connect(timeout_s=90 * SLOW)
        writer.query("begin isolation level read committed; insert into log values (1)")
        silent.process.send_signal(signal.SIGSTOP)
        migration.query("create index on log (n)")
        silent.process.send_signal(signal.SIGCONT)
        try:
            equal("40001", answer(writer, "commit"))
        except pgwire.Lost:
            say("the node ended the session")
        equal("0", answer(migration, "select count(n + 0) from log"))
        equal(0, *cluster.cairn("check"))


@slow
def an_undone_index_is_not_swept_under_its_writers():
    with Cluster(nodes=1) as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query(TABLES + "; INSERT INTO t VALUES (5, 10)")
        for line in during_job("create unique index on t (v)", "s: insert into t values (6, 60)",
                               "b: begin; update t set v = 61 where id = 6") + ["a -> 23505"]:
            sessions.step(line)
        sessions.step("a: create table u (n int); insert into u select generate_series(1, 100)")
        sessions.step("a: drop table u")  # the sweeper comes to it after the index
        until("the table is swept", lambda: metric(cluster[1], "cairn_sql_swept_rows_total") >= 100)
        sessions.step("b: commit -> COMMIT")


@test
def some_changes_of_a_column_touch_no_row():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query(TABLES + "; ALTER TABLE t ADD total numeric(4, 2) DEFAULT 1.5")
        storage = "SELECT relfilenode FROM pg_class WHERE relname = 't'"
        for numeric, rewrites in ("(6, 2)", False), ("(6, 3)", True), ("(5, 3)", True), ("", False):
            before = answer(sql, storage)
            sql.query(f"ALTER TABLE t ALTER total TYPE numeric{numeric}")
            equal(rewrites, answer(sql, storage) != before, numeric)
        sql.query("ALTER TABLE t ADD parent int REFERENCES t")
        equal([], sql.query("SHOW JOBS").rows)
        equal("23503", answer(sql, "UPDATE t SET parent = 9"))
        equal("23503", answer(sql, "ALTER TABLE t ADD other int DEFAULT 9 REFERENCES t"))
        equal("23503", answer(sql, "ALTER TABLE t ADD other int DEFAULT 9 REFERENCES t, ALTER other SET DEFAULT NULL"))


@slow
def every_change_ends_beside_six_writers_and_fails_none():
    # An unplanned election, which a busy machine can cause, drops row locks.
    with Cluster(flags=["--min-election-timeout=3s"]) as cluster, cluster[1].connect(timeout_s=120 * SLOW) as migration:
        create_tables(migration)
        with Writers(cluster.nodes[1:]) as writers:
            for change in CHANGES:
                writers.await_progress()
                start = time.monotonic()
                migration.query(change)
                say(f"{time.monotonic() - start:.2f} s: {change}")
                equal(0, *cluster.cairn("check"))
        equal({}, writers.errors)


@test
def the_commits_of_a_grant_do_not_grow_with_its_tables():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query(";".join(f"CREATE TABLE t{i} (n int)" for i in range(100)))
        before = metric(cluster[1], "cairn_txn_commits_total")
        sql.query("GRANT SELECT ON ALL TABLES IN SCHEMA public TO PUBLIC")
        commits = metric(cluster[1], "cairn_txn_commits_total") - before
        assert commits < 25, f"{commits} commits"


@test
def every_kind_of_statement_goes_on_after_a_compatible_change():
    statements = ("set constraints all immediate", "declare c cursor for select * from t",
                  "explain analyze update t set v = 0")
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for statement in statements:
            play(cluster, sessions, statement, [
                "a: create table child (id int references t initially deferred)",
                "b: begin; insert into child values (1); update t set v = 0 where id = 2",
                "a: grant select on t to public -> GRANT", f"b: {statement} -> succeeds", "b: commit -> COMMIT"])


@test
def a_grant_does_not_fail_a_copy_whose_trigger_writes_the_table():
    with Cluster() as cluster, ThreadPoolExecutor(1) as pool:
        admin, loader, gate = (node.connect() for node in cluster.nodes)
        admin.query("""CREATE TABLE t (id int); CREATE TABLE log (id int PRIMARY KEY);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (NEW.id);
                IF NEW.id = 2 THEN PERFORM pg_advisory_xact_lock(1); END IF; RETURN NEW; END';
            CREATE TRIGGER note BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION note()""")

        def waits(session):
            return gate.query(f"SELECT cardinality(pg_blocking_pids({session.pid})) > 0").value == "t"

        gate.query("SELECT pg_advisory_lock(1)")
        loader.query("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (1)")
        loader.send(pgwire.message(b"Q", b"COPY t FROM STDIN\0") + pgwire.message(b"d", b"2\n3\n")
                    + pgwire.message(b"c"))
        until("the COPY is at the gate", lambda: waits(loader))
        granted = pool.submit(admin.query, "GRANT SELECT ON log TO PUBLIC")
        until("the GRANT ends or waits", lambda: granted.done() or waits(admin))
        gate.query("SELECT pg_advisory_unlock(1)")
        while loader.receive()[0] != b"Z":
            pass
        equal("COMMIT", loader.query("COMMIT").tag)
        granted.result()
        equal("3", admin.query("SELECT count(*) FROM log").value)


@test
def an_online_change_that_has_waited_for_another_change_pauses_nobody():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for change in "alter table t add check (v > 0)", "create index on t (v)", "reindex index by_v":
            play(cluster, sessions, change, [
                "a: create index by_v on t (v)", "c: begin; update t set v = 11 where id = 1",
                "a: begin; alter table t alter v set statistics 10", f"b: {change} -> waits for a",
                "a: commit -> COMMIT", "b -> waits for c",
                "a: update t set v = 21 where id = 2 -> UPDATE 1", "c: commit -> COMMIT", "b -> succeeds"])


@test
def the_first_rewrite_of_a_cluster_does_not_conflict_with_new_tables():
    with Cluster() as cluster, ThreadPoolExecutor(6) as pool:
        sql = cluster[1].connect()
        sql.query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE log (n int)")
        started, done = threading.Barrier(7, timeout=60), threading.Event()

        def draw_ids(number):
            with cluster.nodes[number % 3].connect() as other:
                started.wait()
                while not done.is_set():
                    other.query(f"BEGIN; CREATE TABLE u{number} (n int); ROLLBACK")

        creators = [pool.submit(draw_ids, number) for number in range(6)]
        try:
            started.wait()
            sql.query("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO log VALUES (1)")
            sql.query("ALTER TABLE t ADD r float8 DEFAULT random()")
            equal("COMMIT", sql.query("COMMIT").tag)
        finally:
            done.set()
        for creator in creators:
            creator.result()
