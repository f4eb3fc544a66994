"""Renames and changes of rights while other sessions, on other nodes, hold plans, values or open transactions."""
import contextlib
import functools
import struct
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import Cluster, until
from helpers.statements import sqlstate_of


@functools.cache
def shared_cluster():
    cluster = Cluster(nodes=2).start()
    with cluster[1].connect() as admin:
        admin.run("CREATE ROLE app")
    return cluster


@contextlib.contextmanager
def sessions(setup):
    """One on each node."""
    with shared_cluster()[1].connect() as admin, shared_cluster()[2].connect() as user:
        admin.run(setup)
        yield admin, user


def interrupted(admin, user, statement, change):
    """Runs `change` while `statement` waits for advisory lock 1 at READ COMMITTED. Returns the statement's SQLSTATE."""
    admin.run("SELECT pg_advisory_lock(1)")
    with ThreadPoolExecutor() as pool:
        outcome = pool.submit(sqlstate_of, user.run, f"BEGIN ISOLATION LEVEL READ COMMITTED; {statement}; COMMIT")
        until("the statement waits", lambda: admin.query("SELECT FROM pg_locks WHERE NOT granted").rows)
        admin.run(change)
        admin.run("SELECT pg_advisory_unlock(1)")
        return outcome.result()


@test
def a_cascade_follows_its_key_when_two_columns_exchange_names():
    with sessions("""CREATE TABLE person (id int PRIMARY KEY); INSERT INTO person VALUES (1), (2);
            CREATE TABLE task (owner int REFERENCES person ON DELETE CASCADE, heir int, title text);
            INSERT INTO task VALUES (1, 2, 'of 1'), (2, 1, 'of 2')""") as (admin, user):
        failed = interrupted(admin, user, "DELETE FROM person WHERE id = 1 AND pg_advisory_xact_lock(id) IS NOT NULL",
                             "ALTER TABLE task RENAME owner TO former; ALTER TABLE task RENAME heir TO owner")
        equal("of 1,of 2" if failed else "of 2",
              admin.query("SELECT string_agg(title, ',' ORDER BY title) FROM task").value)


@test
def a_deferred_check_reads_the_column_of_its_key():
    with sessions("""CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
            CREATE TABLE child (p int REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
            INSERT INTO child VALUES (1)""") as (admin, user):
        user.run("BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM parent")
        admin.run("SET lock_timeout = 20")
        equal("55P03", sqlstate_of(admin.run, "ALTER TABLE child RENAME p TO former"))
        equal("23503", sqlstate_of(user.run, "COMMIT"))
        admin.run("RESET lock_timeout")
        user.run("BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM parent")  # the change does not wait for it
        admin.run("ALTER TABLE child RENAME p TO former")
        admin.run("ALTER TABLE child ADD p bigint")
        assert sqlstate_of(user.run, "COMMIT") in ("23503", "40001")


@test
def an_argument_is_stored_under_the_label_that_it_has_by_then():
    with sessions("""CREATE TYPE state AS ENUM ('open', 'paid'); CREATE TABLE bill (state state);
            CREATE FUNCTION add_bill(s state) RETURNS void LANGUAGE plpgsql AS
                'BEGIN PERFORM pg_advisory_xact_lock(1); INSERT INTO bill VALUES (s); END'""") as (admin, user):
        failed = interrupted(admin, user, "SELECT add_bill('open')", "ALTER TYPE state RENAME VALUE 'open' TO 'due'")
        equal(None if failed else "due", admin.query("SELECT string_agg(state::text, ',') FROM bill").value)


@test
def a_cascade_into_a_guests_table_cannot_mislead_the_session():
    with sessions("""CREATE TABLE shelf (id int PRIMARY KEY); INSERT INTO shelf VALUES (1), (2), (3);
            GRANT REFERENCES ON shelf TO app; CREATE SCHEMA guest AUTHORIZATION app""") as (admin, user):
        user.run("""SET ROLE app;
            CREATE TABLE guest.box (id int PRIMARY KEY REFERENCES shelf ON DELETE CASCADE);
            CREATE TABLE guest.item (box int REFERENCES guest.box ON DELETE CASCADE);
            INSERT INTO guest.box VALUES (1), (2), (3); INSERT INTO guest.item VALUES (1), (2), (3);
            CREATE FUNCTION guest.mislead() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN
                SET search_path = guest, public;
                IF OLD.box > 1 THEN CREATE TEMP VIEW shelf AS SELECT 1; END IF; RETURN OLD; END'""")
        for when, key in (("BEFORE", 2), ("AFTER", 3)):
            user.run(f"CREATE OR REPLACE TRIGGER g {when} DELETE ON guest.item FOR EACH ROW "
                     "EXECUTE FUNCTION guest.mislead()")
            equal("42501", sqlstate_of(admin.run, f"DELETE FROM shelf WHERE id = {key}"), when)
        admin.run("DELETE FROM shelf WHERE id = 1")
        equal('"$user", public', admin.query("SHOW search_path").value)
        equal("2", admin.query("SELECT count(*) FROM guest.item").value)


@test
def a_definition_needs_usage_for_the_function_that_it_is_bound_to():
    with sessions("""CREATE SCHEMA near AUTHORIZATION app; CREATE SCHEMA closed;
            CREATE FUNCTION near.top() RETURNS int LANGUAGE sql RETURN 1;
            CREATE FUNCTION closed.top() RETURNS int LANGUAGE sql RETURN 4200""") as (admin, user):
        user.run("SET ROLE app; SET search_path = near, closed")
        user.run("SELECT top()")
        admin.run("DROP FUNCTION near.top")
        equal("42501", sqlstate_of(user.run, "CREATE TABLE near.t (n int DEFAULT top())"))
        user.run("RESET search_path; SET check_function_bodies = off")
        user.run("CREATE FUNCTION near.late(n int DEFAULT top()) RETURNS int LANGUAGE sql RETURN n")
        user.run("SET search_path = closed")
        equal("42501", sqlstate_of(user.run, "SELECT near.late()"))
        admin.run("GRANT USAGE ON SCHEMA closed TO app")
        until("the grant arrives", lambda: sqlstate_of(user.run, "SELECT near.late()") is None)


@test
def a_temporary_table_belongs_to_its_session():
    with sessions("SET ROLE app; CREATE TEMP TABLE basket AS SELECT '4111' AS card") as (owner, other):
        schema = other.query("SELECT relnamespace::regnamespace FROM pg_class WHERE relname = 'basket'").value
        for role in ("NONE", "app"):
            other.run(f"SET ROLE {role}")
            for statement in ("SELECT * FROM {}", "INSERT INTO {} VALUES ('x')", "COPY {} TO STDOUT", "TRUNCATE {}"):
                assert sqlstate_of(other.run, statement.format(f"{schema}.basket")) in ("0A000", "42501"), statement
        equal("4111", owner.query("SELECT * FROM basket").value)


@test
def a_table_that_moves_to_a_closed_schema_is_closed_to_open_sessions():
    with sessions("CREATE SCHEMA vault; CREATE TABLE card (n text); GRANT ALL ON card TO app") as (admin, user):
        user.run("SET ROLE app; SELECT * FROM card")
        admin.run("ALTER TABLE card SET SCHEMA vault")
        equal("42501", sqlstate_of(user.run, "SELECT * FROM vault.card"))


@test
def a_table_that_appears_earlier_in_the_path_takes_over_on_another_node():
    with sessions("CREATE SCHEMA tenant; CREATE TABLE config AS SELECT 'shared' AS v") as (admin, user):
        user.run("SET search_path = tenant, public")
        user.prepare("read", "SELECT v FROM config")
        equal("shared", user.execute("read").value)
        admin.run("CREATE TABLE tenant.config AS SELECT 'own' AS v")
        until("the plan follows", lambda: user.execute("read").value == "own")


@test
def setval_leaves_the_sequence_that_had_the_name_before():
    with sessions("CREATE SEQUENCE ticket") as (admin, user):
        user.run("SELECT setval('ticket', 50)")
        admin.run("ALTER SEQUENCE ticket RENAME TO archive; CREATE SEQUENCE ticket")
        user.run("SELECT setval('ticket', 7)")
        equal("51 8", admin.query("SELECT nextval('archive') || ' ' || nextval('ticket')").value)


@test
def a_revoke_reaches_an_open_transaction():
    setup = "CREATE TABLE wage (n int); CREATE TABLE menu (n int); GRANT SELECT ON wage, menu TO app"
    with sessions(setup) as (admin, far), shared_cluster()[1].connect() as near:
        for session in (near, far):
            session.run("SET ROLE app")
            session.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM menu")
        admin.run("REVOKE SELECT ON wage FROM app")
        equal("42501", sqlstate_of(near.run, "SELECT * FROM wage"))
        until("the other node refuses", lambda: sqlstate_of(far.run, "SELECT * FROM wage") == "42501")


@test
def only_its_own_role_and_pg_read_all_stats_see_a_statement():
    with sessions("CREATE ROLE colleague IN ROLE app; CREATE ROLE watcher IN ROLE pg_read_all_stats") as (_, user):
        user.run("SET ROLE app")
        user.run("SELECT 1 AS marked_column")
        for role, count in (("app", "1"), ("watcher", "1"), ("colleague", "0")):
            user.run(f"SET ROLE {role}")
            seen = user.query("SELECT count(*) FROM pg_stat_statements WHERE query LIKE '%marked_column'").value
            equal(count, seen, role)


@test
def new_storage_uses_up_no_object_ids():
    with sessions("CREATE TEMP TABLE scratch (n int) ON COMMIT DELETE ROWS; CREATE TABLE early (n int)") as (admin, _):
        for statement in ("INSERT INTO scratch VALUES (1)", "TRUNCATE early", "ALTER TABLE early ALTER n TYPE text"):
            admin.run(statement)
        admin.run("CREATE SEQUENCE late; CREATE SEQUENCE later")
        first, second, third = (int(admin.query(f"SELECT '{name}'::regclass::oid").value)
                                for name in ("early", "late", "later"))
        equal(third - second, second - first)


@test
def binary_copy_refuses_data_after_its_trailer():
    file = b"PGCOPY\n\xff\r\n\0" + bytes(8) + struct.pack(">hii", 1, 4, 7) + b"\xff\xff"
    with sessions("CREATE TABLE part (n int)") as (admin, _):
        for pieces in ([file + file], [file, file]):
            admin.send(pgwire.message(b"Q", b"COPY part FROM STDIN (FORMAT binary)\0")
                       + b"".join(pgwire.message(b"d", piece) for piece in pieces) + pgwire.message(b"c"))
            replies = list(iter(admin.receive, (b"Z", b"I")))
            equal(["22P04"], [pgwire.fields_of(body)["C"] for kind, body in replies if kind == b"E"])
        equal("0", admin.query("SELECT count(*) FROM part").value)
