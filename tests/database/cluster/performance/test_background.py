"""Background work and monitoring queries cost what their own size requires. Verdicts rest on counts of commands."""
from cairntest import pgwire
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until
from helpers.nodes import metric

TIMEOUT_S = 300


def await_clean_up(sql):
    until("the temporary schema is gone", lambda: not sql.query(
        "SELECT 1 FROM pg_namespace WHERE nspname LIKE 'pg_temp%'").rows, TIMEOUT_S, 0.2)


@test
def temporary_objects_are_dropped_with_their_dependents_in_other_slices():
    with Cluster(1) as cluster, cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
        for permanent in "", "CREATE TABLE kept (a int DEFAULT nextval('first'), b int DEFAULT nextval('last'))":
            with cluster[1].connect(timeout_s=TIMEOUT_S) as other:
                other.run("CREATE TEMP SEQUENCE first; CREATE TEMP TABLE parent (id serial PRIMARY KEY);"
                          "CREATE TEMP TABLE early (id int)")
                other.run("".join(f"CREATE TEMP TABLE t{i} (id int);" for i in range(210)))
                other.run("CREATE TEMP SEQUENCE last; CREATE TEMP TABLE child (id int PRIMARY KEY REFERENCES parent);"
                          "ALTER TABLE early ADD FOREIGN KEY (id) REFERENCES child;"
                          "CREATE TEMP VIEW v AS TABLE parent;" + permanent)
            await_clean_up(sql)
            equal(1 if permanent else 0, len(sql.query("SHOW TABLES").rows))
        equal("t", sql.query("INSERT INTO kept DEFAULT VALUES RETURNING a IS NULL AND b IS NULL").value)


@test
def dependents_that_another_node_creates_are_dropped_with_temporary_objects():
    with Cluster(2) as cluster, cluster[1].connect() as sql:
        with cluster[2].connect() as owner:
            owner.run("CREATE TEMP SEQUENCE s; CREATE TEMP TABLE t (a int)")
            schema = owner.query("SELECT nspname FROM pg_namespace WHERE nspname LIKE 'pg_temp%'").value
            sql.run(f"CREATE TABLE kept (a int DEFAULT nextval('{schema}.s')); CREATE VIEW v AS TABLE {schema}.t")
            fails("2BP01", lambda: owner.query("DROP SEQUENCE s"), "depend")
        until("the schema is gone",
              lambda: not sql.query(f"SELECT 1 FROM pg_namespace WHERE nspname = '{schema}'").rows)
        equal("t", sql.query("INSERT INTO kept DEFAULT VALUES RETURNING a IS NULL").value)
        equal("0", sql.query("SELECT count(*) FROM pg_class WHERE relname = 'v'").value)


@test
def calls_of_pg_blocking_pids_share_one_collection_of_locks():
    with Cluster(1) as cluster, cluster[1].connect() as holder, cluster[1].connect() as waiter:
        holder.query("CREATE TABLE t AS SELECT 1 AS n")
        holder.run("BEGIN; UPDATE t SET n = 2")
        waiter.send(pgwire.message(b"Q", b"BEGIN; UPDATE t SET n = 3\0"))
        blocked = ("SELECT count(*) FROM generate_series(1, 500) g "
                   f"WHERE {holder.pid} = ANY (pg_blocking_pids({waiter.pid} + 0 * g))")
        until("it waits", lambda: holder.query(blocked).value == "500")
        before = metric(cluster[1], "cairn_store_commands_total")
        equal("500", holder.query(blocked).value)
        commands = metric(cluster[1], "cairn_store_commands_total") - before
        assert commands < 100, commands
