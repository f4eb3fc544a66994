"""Schema changes within transactions, beside other sessions on other nodes. CLUSTER_LOCKS_REFERENCE=1 checks
migrations.txt against a temporary PostgreSQL."""
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, slow, soak, test
from cairntest.pgwire import message
from cairntest.postgres import Postgres
from cairntest.processes import Cluster, until
from helpers.lock_scenarios import SCHEMA, Sessions, answer, read_scenarios

LEVELS = ("read committed", "repeatable read", "serializable")
TABLES = """DROP SCHEMA IF EXISTS side CASCADE; DROP SCHEMA public CASCADE; CREATE SCHEMA public;
CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10); CREATE TABLE log (n int);""" + SCHEMA


def play(sessions, title, lines, levels=LEVELS):
    for level in levels if any("LEVEL" in line for line in lines) else levels[:1]:
        sessions.observer.query(TABLES)
        for connection in sessions.connections.values():  # its node learns of the new tables
            connection.query("DISCARD TEMP; SELECT FROM t, log")
        sessions.play(f"{title} ({level})", [line.replace("LEVEL", level) for line in lines])


@test
def migrations_behave_as_in_postgresql_through_any_node():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for title, lines in read_scenarios("migrations.txt"):
            play(sessions, title, lines)
        play(sessions, "unlike in PostgreSQL, readers do not wait", [
            "a: begin isolation level LEVEL; alter table t drop v; truncate t",
            "b: begin; lock t in access share mode; select * from t -> 1|10",
            "a: commit -> COMMIT"])
        play(sessions, "unlike in PostgreSQL, renaming an enum value rewrites rows, so writers wait", [
            "c: create type mood as enum ('sad', 'glad'); alter table t add m mood default 'sad'",
            "a: begin isolation level LEVEL; alter type mood rename value 'sad' to 'blue'",
            "b: insert into t values (2, 20) -> waits",
            "a: commit -> COMMIT",
            "b -> INSERT 0 1",
            "b: select m from t -> blue blue"])
        play(sessions, "unlike in PostgreSQL, index builds take turns", [
            "a: begin isolation level LEVEL; create unique index one on t (v)",
            "b: begin; insert into log values (1)",
            "b: create index two on t (v); commit -> waits",
            "s: begin; create index three on t (v); commit -> waits",
            "c: create index four on t (v) -> waits",
            "a: commit -> COMMIT", "b -> COMMIT", "s -> COMMIT", "c -> CREATE INDEX",
            "a: select indexname from pg_indexes where tablename = 't' order by 1 -> four one t_pkey three two"])
        play(sessions, "unlike in PostgreSQL, a new foreign key waits for those who have locked a parent", [
            "c: create table child (id int references t)",
            "b: begin; insert into child values (1)",
            "a: begin; alter table log add foreign key (n) references t; commit -> waits",
            "b: commit -> COMMIT", "a -> COMMIT"])
        play(sessions, "unlike in PostgreSQL, a new foreign key avoids a deadlock with a writer of both tables", [
            "b: begin; insert into t values (2, 20)",
            "a: alter table log add foreign key (n) references t -> waits",
            "b: insert into log values (2); commit -> COMMIT", "a -> ALTER TABLE"])
        play(sessions, "the lock moves an older snapshot", [
            "a: begin isolation level LEVEL; select from log",
            "b: insert into t values (2, 20)",
            "a: lock t; alter table t add w int; update t set w = v -> UPDATE 2"])
        play(sessions, "a change fails if what was read before the lock is outdated", [
            "a: begin isolation level LEVEL; create table new as select * from t",
            "b: insert into t values (2, 20)",
            "a: drop table t -> 40001"], LEVELS[1:])


def job_that_waits(action):
    """Session a runs a job on log, which stops until c releases its advisory lock."""
    return ["c: insert into log values (1); select pg_advisory_lock(1)",
            f"a: alter table log {action}, "
            "add check (case n when 1 then pg_advisory_xact_lock(1) is not null end) -> job"]


@test
def statements_and_jobs_wait_for_each_other():
    release, key = "c: select pg_advisory_unlock(1)", "add foreign key (n) references t on delete cascade"
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(sessions, "changes wait for a job", job_that_waits("add x int") + [
            "b: set lock_timeout = 20", "b: alter table log add y int -> 55P03", "b: reset lock_timeout",
            "b: begin; update t set v = 11", "b: alter table log add y int; commit -> waits",
            "s: create index on log (n) -> waits",
            release, "a -> ALTER TABLE", "b -> COMMIT", "s -> CREATE INDEX"])
        play(sessions, "a cascade waits for its new key", job_that_waits(key) + [
            "b: begin; select from t", "b: delete from t; commit -> waits",
            release, "a -> ALTER TABLE", "b -> COMMIT", "b: select count(*) from log -> 0"])
        play(sessions, "the end of a new key's job spares writers", job_that_waits(key) + [
            "b: begin; insert into log values (null)", release, "a -> ALTER TABLE", "b: commit -> COMMIT"])
        play(sessions, "cancelling the session of a job undoes it", job_that_waits("add x int") + [
            "b: select pg_cancel_backend(pid) from pg_locks where not granted -> t",
            release, "a -> 57014", "b: select x from log -> 42703"])
        play(sessions, "a deadlock with a job", job_that_waits("add x int") + [
            "c: alter table log add y int -> 40P01", release, "a -> ALTER TABLE"])


OBJECTS = """create sequence counter; create type mood as enum ('sad');
create function f() returns trigger language plpgsql as 'begin return new; end';
alter table t add m mood, add n int default nextval('counter'), add constraint k check (v > 0);
create index old on t (v); create table child (id int references t)"""
CHANGES = (
    "create index on t (v)", "create unique index concurrently on t (v, id)", "drop index old", "reindex table t",
    "comment on table t is 'x'", "grant select on t to public", "grant all on all tables in schema public to public",
    "begin; grant select on t to public; comment on column t.v is 'x'; commit", "alter table t add w int default 1",
    "alter table t add check (v < 100)", "alter table t drop constraint k", "alter table t alter v type bigint",
    "alter table t rename n to x", "alter table t owner to other", "truncate t, child",
    "alter type mood add value 'glad'", "create trigger g before insert on t for each row execute function f()")
SPARING = ("comment", "grant", "begin; grant", "alter table t add w", "alter table t owner", "alter type")
WRITES = ("insert into t values (2, 20)", "update t set v = 11", "select from t for update",
          "insert into child values (1)")


@test
def a_schema_change_fails_no_writer_at_read_committed():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query("create role other")
        for i, change in enumerate(CHANGES):
            first, second = "bc" if i % 2 else "cb"
            waits = not change.startswith(SPARING)
            play(sessions, change, [
                f"a: {OBJECTS}", f"{first}: begin; {WRITES[i % len(WRITES)]}",
                f"a: {change} -> {'waits' if waits else 'succeeds'}",
                f"{second}: begin; insert into t values (3, 30)",
                f"{first}: insert into t values (4, 40); commit -> COMMIT",
                f"{second}: commit -> COMMIT", *["a -> succeeds"] * waits,
                f"b: select count(*) from t where v = 30 or v = 40 -> {0 if 'truncate' in change else 2}"])
        equal(0, *cluster.cairn("check"))


@test
def a_change_that_waits_for_writers_can_be_passed_and_ended():
    write, change = "b: begin; insert into log values (1)", "alter table log alter n set default 1"
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        play(sessions, "a serializable writer is not waited for", [
            "s: begin; insert into log values (1)", f"a: {change} -> ALTER TABLE", "s: commit -> 40001"])
        play(sessions, "lock_timeout and a cancel end the wait", [
            write, "a: set lock_timeout = 20", "a: create index on log (n) -> 55P03", "a: reset lock_timeout",
            f"a: {change} -> waits", f"c: select pg_cancel_backend({sessions.connections['a'].pid}) -> t", "a -> 57014",
            "b: commit -> COMMIT", "c: select count(*) from pg_indexes where tablename = 'log' -> 0"])
        play(sessions, "a writer that came later is waited for too, and others then queue", [
            write, f"a: {change} -> waits", "c: begin; insert into log values (2)", "b: commit", "a -> waits",
            "c: commit -> COMMIT", "a -> ALTER TABLE"])
        play(sessions, "two changes wait for the writer, and not for each other", [
            write, f"a: {change} -> waits", f"c: {change} -> waits",
            f"s: select pg_blocking_pids({sessions.connections['a'].pid}) -> {{{sessions.connections['b'].pid}}}",
            "b: commit -> COMMIT", "a -> ALTER TABLE", "c -> ALTER TABLE"])
        play(sessions, "the writer may lock the table", [
            write, f"a: {change} -> waits", "b: lock log; commit -> COMMIT", "a -> ALTER TABLE"])
        play(sessions, "a deadlock has a victim", [
            write, "a: select pg_advisory_lock(1)", f"a: {change} -> waits",
            "b: select pg_advisory_xact_lock(1) -> 40P01", "a -> ALTER TABLE", "a: select pg_advisory_unlock(1)"])
        play(sessions, "a node that only read the table during a change has no outdated descriptor", [
            "a: begin; alter table log add x int", "a: commit; begin; create index on log (n)", "b: select from log",
            "b: select x from log", "a: commit", "b: begin; select 1", "b: insert into log values (1)",
            "b: commit -> COMMIT"])
        release = "c: select pg_advisory_unlock(1)"
        for action, ending in ("add x int", "ALTER TABLE"), ("add check (n > 1)", "23514"):
            play(sessions, "the end and the undo of a job spare writers", job_that_waits(action) + [
                "b: begin; insert into log values (2)", release, f"a -> {ending}", "b: commit -> COMMIT"])


@test
def a_writer_can_call_nextval_while_a_change_waits_for_it():
    table = "a: create table s (id int generated always as identity, v int)"
    write = "insert into s (v) select 1"
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        for change in ("alter table s alter id type bigint", "truncate log, s restart identity",
                       "alter table s alter id set generated by default restart 50"):
            play(sessions, change, [
                table, f"b: begin; {write}", f"a: {change} -> waits", f"b: {write} returning id -> 2",
                "b: commit -> COMMIT", "a -> succeeds"])
        play(sessions, "a wait in nextval is shown", [
            table, f"b: begin; {write}", "a: begin; alter sequence s_id_seq restart 50; comment on table s is 'x'",
            f"b: {write} returning id -> waits",
            f"c: select pg_blocking_pids({sessions.connections['b'].pid}) -> {{{sessions.connections['a'].pid}}}",
            "a: commit -> COMMIT", "b -> 50", "b: commit -> COMMIT"])


@test
def a_single_statement_that_rewrites_a_busy_table_succeeds():
    changes = ("ALTER v TYPE numeric", "DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v, id)")
    with Cluster() as cluster, cluster[1].connect() as migration, cluster[2].connect() as writer:
        migration.query("CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 3000), 0")
        with ThreadPoolExecutor(1) as pool:
            altered = pool.submit(lambda: [answer(migration, f"ALTER TABLE t {change}") for change in changes])
            rows = 3000
            while not altered.done():
                rows += 1
                writer.query(f"INSERT INTO t VALUES ({rows}, 1)")
        equal(["ALTER TABLE"] * len(changes), altered.result())
        equal(str(rows), answer(migration, "SELECT count(*) FROM t"))


def copy_row(connection, table, row):
    connection.deadline = time.monotonic() + connection.timeout_s
    connection.send(message(b"Q", f"COPY {table} FROM STDIN\0".encode()) + message(b"d", row.encode()) + message(b"c"))
    return connection._answers(None)[0].tag


@test
def copy_survives_a_change_at_the_other_end_of_a_foreign_key():
    with Cluster() as cluster:
        sessions = Sessions(cluster.nodes)
        migration, writer = sessions.connections["a"], sessions.connections["b"]
        migration.query("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES t)")
        writer.query("INSERT INTO t VALUES (1); INSERT INTO child VALUES (1)")
        migration.query("ALTER TABLE child ADD w int")
        equal("COPY 1", copy_row(writer, "t", "2"))
        writer.query("INSERT INTO child VALUES (2)")
        migration.query("ALTER TABLE t ADD w int")
        equal("COPY 1", copy_row(writer, "child (id)", "2"))
        migration.query("BEGIN; ALTER TABLE t DROP w")
        copied = sessions.pool.submit(copy_row, writer, "child (id)", "2")
        until("COPY waits", lambda: sessions.is_blocked("b"))
        migration.query("COMMIT")
        equal("COPY 1", copied.result())


@test
def a_schema_change_conflicts_with_a_new_dependent():
    races = [("drop table t", "create view shown as table t"),
             ("alter table t drop v", "create view shown as select v from t"),
             ("drop sequence counter", "create table u (n int default 1 + nextval('counter'))"),
             ("drop type mood", "create table u (m mood)"),
             ("alter type mood add value 'glad'", "alter table log add m mood"),
             ("drop table t", "alter sequence counter owned by t.v"),
             ("drop schema side", "create table side.u ()")]
    with Cluster(nodes=1) as cluster:
        sessions = Sessions(cluster.nodes)
        for change, dependent in races:
            for first, second in (change, dependent), (dependent, change):
                if first == dependent and "alter" in dependent:
                    continue  # the change would wait, or find the dependent's table changed
                play(sessions, f"{first}, and {second}", [
                    "c: create sequence counter; create type mood as enum ('sad'); create schema side",
                    f"a: begin isolation level LEVEL; {first}",
                    f"b: {second}",
                    "a: commit -> 40001"])


@slow
def a_migration_locks_more_than_1000_tables_while_a_node_is_silent():
    names = [f"t{i}" for i in range(1010)]
    with Cluster() as cluster, cluster[1].connect() as migration, cluster[2].connect() as writer:
        migration.query(";".join(f"CREATE TABLE {name} (n int)" for name in names), timeout_s=600)
        cluster[3].process.send_signal(signal.SIGSTOP)
        migration.query(f"BEGIN; TRUNCATE {', '.join(names)}; SELECT pg_advisory_xact_lock(1)", timeout_s=600)
        writer.query("SET lock_timeout = 20")
        for name in names[0], names[-1]:
            equal("55P03", answer(writer, f"INSERT INTO {name} VALUES (1)"))
        equal("COMMIT", answer(migration, "COMMIT"))
        writer.query("RESET lock_timeout")
        equal("INSERT 0 1", answer(writer, f"INSERT INTO {names[-1]} VALUES (1)"))
        cluster[3].process.send_signal(signal.SIGCONT)


@test
def alter_table_accepts_what_release_0_3_did():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for change, rows in (
                ("ADD x int NOT NULL DEFAULT 7, ALTER x DROP DEFAULT, ALTER x DROP NOT NULL", "1|5|7 2|5|None"),
                ("ADD x int DEFAULT 7, ALTER x TYPE text USING x + 1", "1|5|8 2|5|7"),
                ("ADD x serial, DROP x", "1|5 2|5"),
                ("DROP v, ADD v int DEFAULT 7, ALTER v DROP DEFAULT", "1|7 2|None"),
                ("ADD CONSTRAINT c CHECK (id < 2), DROP CONSTRAINT c", "1|5 2|5"),
                ("ALTER v TYPE int USING v::int + 1", "1|6 2|5")):
            sql.query("DROP TABLE IF EXISTS t; CREATE TABLE t (id int, v text DEFAULT '5'); INSERT INTO t VALUES (1)")
            sql.query(f"ALTER TABLE t {change}")
            equal(rows, answer(sql, "INSERT INTO t VALUES (2); SELECT * FROM t ORDER BY id"), change)


@soak("CLUSTER_LOCKS_REFERENCE")
def postgresql_gives_the_expected_answers_for_migrations():
    with Postgres() as server:
        sessions = Sessions([server])
        for title, lines in read_scenarios("migrations.txt"):
            play(sessions, title, lines)
