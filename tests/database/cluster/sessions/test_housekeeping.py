"""Removing an ended session's temporary objects fails no transaction, and a race with DROP gives 40001."""
import contextlib
import functools

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until

LISTINGS = ["SELECT FROM pg_class WHERE relname = 'mine'", "SELECT FROM pg_class WHERE relname = 'leftover'",
            "SELECT pg_table_is_visible(oid) FROM pg_class", "TABLE pg_namespace", "TABLE pg_sequence",
            "TABLE pg_sequences", "SELECT pg_database_size('cairn')", "SHOW TABLES"]


@functools.cache
def cluster():
    started = Cluster(nodes=2).start()
    with started[1].connect() as sql:
        sql.run("CREATE ROLE app LOGIN; CREATE TABLE t (a int); GRANT ALL ON t TO app")
    return started


def connect(node=1, **settings):
    return cluster()[node].connect(**settings)


@contextlib.contextmanager
def ending_session():
    """A session with temporary objects, which are gone when the block has ended."""
    with connect() as idle:
        idle.run("CREATE TEMP TABLE leftover (a serial PRIMARY KEY)")
        schema = idle.query("SELECT pg_my_temp_schema()").value
        yield schema
    with connect() as sql:
        until("the clean-up", lambda: not sql.query(f"SELECT oid FROM pg_namespace WHERE oid = {schema}").rows)


@test
def a_transaction_that_listed_the_catalog_commits_after_a_clean_up():
    with connect() as sql:
        sql.run("CREATE TEMP TABLE mine (a int)")
        for mode in "READ ONLY", "READ WRITE":
            with ending_session():
                sql.run(f"BEGIN {mode}; INSERT INTO mine VALUES (1); {'; '.join(LISTINGS)}")
            sql.run("; ".join(LISTINGS) + "; COMMIT")
        equal("2", sql.query("SELECT count(*) FROM mine").value)


@test
def statements_on_all_objects_commit_after_a_clean_up():
    with connect() as sql:
        sql.run("CREATE ROLE leaver")
        for statement in "ANALYZE", "REASSIGN OWNED BY leaver TO app", "DROP OWNED BY leaver", "DROP ROLE leaver":
            with ending_session():
                sql.run(f"BEGIN; INSERT INTO t VALUES (1); {statement}")
            sql.run("COMMIT")
        equal([], sql.query("SELECT oid FROM pg_roles WHERE rolname = 'leaver'").rows)


@test
def a_listing_still_conflicts_with_changes_of_permanent_objects():
    """The names sort before, between and after those of temporary schemas and their contents."""
    with connect() as sql, connect() as other:
        sql.run("CREATE TEMP TABLE mine (a int)")
        for change in ["CREATE SCHEMA a", "CREATE SCHEMA z", "CREATE TABLE a.t ()", "CREATE TABLE z.t ()",
                       "ALTER TABLE z.t ADD b int"]:
            sql.run("BEGIN READ ONLY; INSERT INTO mine VALUES (1); SELECT FROM pg_class")
            other.run(change)
            fails("40001", lambda: sql.run("COMMIT"))


@test
def drop_role_still_conflicts_with_a_table_that_the_role_creates():
    with connect() as admin:
        for role, level, begins_first in [("early", "SERIALIZABLE", True), ("late", "READ COMMITTED", False)]:
            admin.run(f"CREATE ROLE {role} LOGIN; GRANT CREATE ON SCHEMA public TO PUBLIC")
            with connect(user=role) as user:
                if begins_first:  # its table gets a lower ID than the temporary one
                    user.run(f"BEGIN; CREATE TABLE {role} ()")
                with ending_session():
                    admin.run(f"BEGIN ISOLATION LEVEL {level}; DROP ROLE {role}")
                user.run("COMMIT" if begins_first else f"CREATE TABLE {role} ()")
            fails("40001", lambda: admin.run("COMMIT"))


@test
def the_schema_of_another_session_is_recognized():
    with ending_session() as schema, connect() as sql:
        equal("t", sql.query(f"SELECT pg_is_other_temp_schema({schema})").value)


@test
def a_retry_cures_the_use_of_an_object_that_was_dropped_and_created_again():
    objects = [("FUNCTION f", "() RETURNS int RETURN 1", "SELECT f()"),
               ("PROCEDURE p", "(INOUT a int) LANGUAGE sql AS 'SELECT 1'", "CALL p(0)"),
               ("SEQUENCE s", "; GRANT USAGE ON s TO app", "SELECT nextval('s')")]
    with connect() as admin:
        for name, definition, use in objects:
            admin.run(f"CREATE {name} {definition}")
            for node in 1, 2:
                with connect(node, user="app") as app:
                    app.run("BEGIN; TABLE t")
                    admin.run(f"DROP {name}; CREATE {name} {definition}")
                    fails("40001", lambda: app.run(use))
                    equal("1", app.run(f"ROLLBACK; BEGIN; TABLE t; {use}")[-1].value)
        admin.run("REVOKE ALL ON FUNCTION f FROM PUBLIC")
    with connect(user="app") as app:
        fails("42501", lambda: app.run("SELECT f()"))
