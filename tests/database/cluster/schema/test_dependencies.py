"""Renames and drops of objects that others use: on several nodes, and beside other sessions."""
from cairntest.check import equal, fails, test
from cairntest.pgwire import message
from cairntest.processes import Cluster, until

SCHEMA = """
    CREATE SCHEMA s; CREATE TYPE s.mood AS ENUM ('ok'); CREATE FUNCTION s.one() RETURNS int RETURN 1;
    CREATE TABLE s.t (id serial PRIMARY KEY, a int DEFAULT s.one(), b int DEFAULT 2, m s.mood DEFAULT 'ok'::s.mood);
    CREATE VIEW v AS SELECT a, m FROM s.t; CREATE FUNCTION first_a() RETURNS int RETURN (SELECT min(a) FROM s.t);
    INSERT INTO s.t DEFAULT VALUES"""


@test
def other_nodes_and_transactions_notice_a_rename():
    with Cluster() as cluster, cluster[1].connect() as sql, cluster[2].connect() as other:
        sql.run(SCHEMA)
        other.run("PREPARE look AS SELECT concat(a, m, first_a()) FROM v")
        for old, new in ("s", "r"), ("r", "s"):
            other.run(f"EXECUTE look; SELECT {old}.one(), 'ok'::{old}.mood FROM {old}.t")
            sql.run(f"ALTER SCHEMA {old} RENAME TO {new}")
            equal("1ok1", other.query("EXECUTE look").value)
            fails("42P01", lambda: other.run(f"TABLE {old}.t"))
        for change, addition in (("SCHEMA s", "TABLE s.{} ()"), ("TYPE r.mood", "VIEW {} AS SELECT 'r.mood'::regtype"),
                                 ("FUNCTION r.one", "FUNCTION {}() RETURNS int RETURN r.one()")):
            rename, create = f"ALTER {change} RENAME TO r", f"CREATE {addition}".format
            orders = [(rename, create("early")), (create("late"), rename)]
            for first, second in orders[change == "SCHEMA s":]:  # CREATE waits for an open ALTER SCHEMA
                sql.run(f"BEGIN; {first}")
                other.run(second)
                fails("40001", lambda: sql.run("COMMIT"))


@test
def a_drop_below_a_return_body_is_accepted_with_a_warning():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(SCHEMA + "; DROP VIEW v; ALTER TABLE s.t RENAME a TO z")
        for drop, sqlstate in ("ALTER TABLE s.t DROP z", "42703"), ("DROP TABLE s.t", "42P01"):
            sql.notices.clear()
            sql.run(drop)
            equal([("WARNING", "2BP01")], [(notice["S"], notice["C"]) for notice in sql.notices])
            fails(sqlstate, lambda: sql.run("SELECT first_a()"))


@test
def indirect_dependencies_prevent_a_drop():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE p (a int, b int, c int); CREATE UNIQUE INDEX ON p (a) INCLUDE (b, c);
                   CREATE UNIQUE INDEX ON p (a) INCLUDE (b); CREATE TABLE child (a int REFERENCES p (a));
                   CREATE VIEW v AS SELECT cardinality('{child,NULL,pg_class,25600000}'::regclass[])""")
        fails("2BP01", lambda: sql.run("ALTER TABLE p DROP b"))
        sql.run("ALTER TABLE p DROP c")
        fails("2BP01", lambda: sql.run("DROP TABLE child"))
        fails("0A000", lambda: sql.run("ALTER TABLE child RENAME TO other"))
        equal("4", sql.query("TABLE v").value)


@test
def renames_and_cascades_wait_for_a_job():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as other:
        sql.run(SCHEMA + "; CREATE FUNCTION slow() RETURNS int LANGUAGE sql AS 'SELECT pg_sleep(600); SELECT 1'")
        other.send(message(b"Q", b"ALTER TABLE s.t ADD n int DEFAULT slow()\0"))
        until("the job has begun", lambda: sql.query("SHOW JOBS").rows)
        sql.run("SET lock_timeout = 50")
        for change in "ALTER SCHEMA s RENAME TO r", "ALTER TYPE s.mood RENAME TO m", "DROP FUNCTION slow CASCADE":
            fails("55P03", lambda: sql.run(change))
