"""At READ COMMITTED, a compatible schema change fails no query that locks rows, even one that cannot be repeated.
Sessions a, b and c are on nodes 1, 2 and 1."""
from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.lock_scenarios import SCHEMA, Sessions

# A query returns the first of these rows before it locks the last.
TABLES = """DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TYPE mood AS ENUM ('calm');
CREATE TABLE t (id int PRIMARY KEY, v int, m mood, body text); CREATE TABLE u AS SELECT 1 AS n;
INSERT INTO t SELECT generate_series(1, 3000), 0, 'calm', repeat('x', 600);
CREATE FUNCTION touch(int) RETURNS int LANGUAGE sql AS 'UPDATE t SET v = 1 WHERE id = $1 AND id % 1000 = 0; SELECT $1';
""" + SCHEMA
OPEN = ["b: begin; declare c cursor for select id, v, m from t order by id for update", "b: fetch c -> 1|0|calm"]
WRITE = "c: update t set v = 7 where id = 3000 -> UPDATE 1"
FINISH = ["b: move 2998 c -> MOVE 2998", "b: fetch c -> 3000|7|calm"]
COMMIT = "b: update t set v = 8 where id = 3000; commit -> COMMIT"


def play(sessions, title, lines):
    sessions.observer.query(TABLES)
    sessions.play(title, lines)


@test
def a_locking_cursor_outlasts_compatible_changes():
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        play(sessions, "changes that wait for nobody", [
            *OPEN, "a: grant select on t to public", "a: comment on table t is 'x'", "a: alter table t add w int",
            "a: alter type mood add value 'new'", "c: update t set v = 7, w = 1, m = 'new' where id = 3000",
            FINISH[0], "b: fetch c -> 3000|7|new", COMMIT, "a: select v, w from t where id = 3000 -> 8|1"])
        play(sessions, "an index build", [
            *OPEN, "a: create index on t (v) -> waits", WRITE, *FINISH, COMMIT, "a -> CREATE INDEX"])
        equal(0, *cluster.cairn("check"))
        play(sessions, "the cursor is the first to use a table after its change", [
            "b: table u", "a: grant select on u to public",
            "b: begin; declare c cursor for select id from t union all select n from u",
            "b: move 3000 c -> MOVE 3000", "b: fetch c -> 1"])


@test
def a_query_that_has_sent_rows_outlasts_an_index_build():
    gate = "case when id = 1000 then pg_advisory_xact_lock(1) end"
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        play(sessions, "an index build", [
            "s: select pg_advisory_lock(1)", "b: begin",
            f"b: select 'row', repeat(body, 4), {gate} from (select * from t order by id for update) t -> waits",
            "a: create index on t (v) -> waits", WRITE, "s: select pg_advisory_unlock(1)", "b -> succeeds",
            COMMIT, "a -> CREATE INDEX"])
        equal(0, *cluster.cairn("check"))


@test
def a_change_waits_for_a_locking_query_that_runs_statements_but_not_for_its_transaction():
    declare = "b: begin; declare c cursor for select touch(id) from t where id > 2990 order by id for update; fetch c"
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        for ending in "move all c", "close c":
            play(sessions, ending, [
                declare, "a: grant select on t to public -> waits for b", f"b: {ending} -> succeeds", "a -> GRANT",
                COMMIT])
        play(sessions, "a loss of rights does not wait", [declare, "a: revoke all on t from public -> REVOKE"])


@test
def a_locking_cursor_sees_no_row_that_was_written_after_its_rights_ended():
    with Cluster(nodes=2) as cluster:
        sessions = Sessions(cluster.nodes)
        sessions.observer.query("CREATE ROLE anna; CREATE ROLE bob")
        for loser, expected in ("bob", "3000|7|calm"), ("anna", "42501"):
            play(sessions, f"{loser} loses the rights", [
                "a: grant usage on schema public to public; grant all on t to anna, bob", "b: set role anna", *OPEN,
                f"a: revoke all on t from {loser} -> REVOKE", WRITE, f"b: fetch absolute 3000 c -> {expected}"])
            play(sessions, f"{loser} loses the rights, and an error would quote the new row", [
                "a: grant usage on schema public to public; grant all on t to anna, bob", "b: set role anna",
                "b: begin; declare c cursor for select nullif('x' || v, 'x0')::int from t for update; fetch c",
                f"a: revoke all on t from {loser} -> REVOKE", WRITE,
                f"b: move all c -> {'42501' if loser == 'anna' else '22P02'}"])
