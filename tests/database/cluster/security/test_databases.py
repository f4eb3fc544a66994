"""The databases that every cluster has: cairn, postgres and the templates."""
import re

from cairntest.check import equal, fails, test, within
from cairntest.postgres import program
from cairntest.processes import Cluster, run_program, temporary_directory, until
from helpers.statements import sqlstate_of

RESET = "DROP SCHEMA public CASCADE; CREATE SCHEMA public"


def run_in(node, database, text):
    with node.connect(database=database) as sql:
        return sql.run(text)[-1].rows


def tables(node):
    text = "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1"
    return {database: [name for name, in run_in(node, database, text)] for database in ("cairn", "postgres")}


def client(name, node, *words):
    status, text = run_program([program(name), "-h", "127.0.0.1", "-p", node.port, *words])
    equal(0, status, text)
    return text


@test
def resetting_postgres_leaves_the_tables_of_cairn():
    with Cluster() as cluster, cluster[3].connect(database="postgres") as early:
        equal([("cairn",), ("postgres",)], early.query("SELECT datname FROM pg_database ORDER BY 1").rows)
        early.run("BEGIN; SELECT count(*) FROM pg_class")
        early.run("CREATE TABLE scratch AS SELECT lower('É') AS e; COMMIT")  # the cluster's first DDL
        run_in(cluster[1], "cairn", "CREATE TABLE orders (id int)")
        equal({"cairn": ["orders"], "postgres": ["scratch"]}, tables(cluster[2]))
        equal("é", early.query("TABLE scratch").value)
        early.run(RESET)
        equal({"cairn": ["orders"], "postgres": []}, tables(cluster[2]))
        early.run("ALTER DATABASE postgres SET TimeZone = 'Asia/Tokyo'")
        equal([[("UTC",)], [("Asia/Tokyo",)]],
              [run_in(cluster[1], database, "SHOW TimeZone") for database in ("cairn", "postgres")])
        for text, sqlstate in (("DROP DATABASE postgres", "42809"), ("CREATE DATABASE postgres", "42P04"),
                               ("ALTER DATABASE postgres RENAME TO other", "0A000")):
            equal(sqlstate, sqlstate_of(run_in, cluster[1], "cairn", text), text)
        equal(0, *cluster.cairn("check"))


@test
def nothing_changes_cairn_through_a_template():
    changes = ["ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC", RESET, "CREATE TABLE u ()",
               "INSERT INTO t VALUES (2)", "WITH d AS (DELETE FROM t RETURNING *) TABLE d", "TRUNCATE t",
               "COPY t FROM STDIN", "SELECT nextval('s')", "SELECT setval('s', 5)", "SELECT wipe()",
               "DO 'BEGIN DROP TABLE t; END'", "GRANT ALL ON t TO PUBLIC", "DROP OWNED BY app", "CREATE FEED f FOR t"]
    settings = ["ALTER DATABASE {} SET TimeZone = 'Asia/Tokyo'", "ALTER DATABASE {} OWNER TO app",
                "ALTER ROLE app IN DATABASE {} SET TimeZone = 'Asia/Tokyo'", "DROP DATABASE {}",
                "REVOKE CONNECT ON DATABASE {} FROM PUBLIC"]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        node = cluster[1]
        sql.run("""CREATE TABLE t AS SELECT 1 AS n; CREATE SEQUENCE s; CREATE USER app;
            CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM t'""")
        for template in "template0", "template1":
            for text in changes:
                equal("0A000", sqlstate_of(run_in, node, template, text), text)
            for text in settings:
                equal("0A000", sqlstate_of(sql.run, text.format(template)), text)
        equal([("1", "1")], sql.query("SELECT n, nextval('s') FROM t").rows)
        for text in ("CREATE DATABASE shop", "CREATE ROLE staff; GRANT staff TO app",
                     "GRANT CREATE ON DATABASE shop TO app", "DROP DATABASE shop"):
            run_in(node, "template1", text)


@test
def a_backup_and_a_dump_keep_both_databases():
    backups, dump = temporary_directory(), f"{temporary_directory()}/cluster.sql"
    expected = {"cairn": ["orders"], "postgres": ["scratch"]}
    with Cluster(nodes=1) as source, Cluster(nodes=1) as restored, Cluster(nodes=1) as loaded:
        client("createdb", source[1], "shop")
        client("psql", source[1], "-Xc", "CREATE TABLE orders (id int)")
        run_in(source[1], "postgres", "CREATE TABLE scratch (id int)")
        run_in(source[1], "shop", "CREATE TABLE stock AS SELECT 7")
        equal(0, *source.cairn("backup", f"--to={backups}"))
        client("psql", restored[1], "-Xl")  # connects to postgres, and must leave the cluster empty
        equal(0, *restored.cairn("restore", f"--from={backups}"))

        client("pg_dumpall", source[1], "-U", "cairn", "-l", "cairn", "-f", dump)
        errors = re.findall("ERROR: +(.*)", client("psql", loaded[1], "-U", "cairn", "-Xqf", dump))
        equal(['role "cairn" already exists', 'database "cairn" already exists'], errors)
        for cluster in restored, loaded:
            equal(expected, tables(cluster[1]))
            equal([("7",)], run_in(cluster[1], "shop", "TABLE stock"))
            within(cluster.cairn("sql", "-c", "\\dt")[1], "orders")


@test
def an_upgrade_separates_postgres_only_in_an_empty_cluster():
    for first, expected in (("CREATE TABLE t ()", {"cairn": ["t", "u"], "postgres": ["t", "u"]}),
                            ("SELECT", {"cairn": [], "postgres": ["u"]})):
        with Cluster(nodes=1, flags=["--max-feature-level=8"]) as cluster:
            run_in(cluster[1], "postgres", first)
            cluster.kill_all()
            cluster.flags = [flag for flag in cluster.flags if "feature-level" not in flag]
            with cluster[1].start().await_serving().connect(database="postgres") as early:
                until("the upgrade", lambda: cluster.cairn("cluster", "upgrade")[0] == 0)
                if not expected["cairn"]:  # the session is in cairn, where its table would seem lost
                    fails("3D000", lambda: early.run("CREATE TABLE lost ()"))
            run_in(cluster[1], "postgres", "CREATE TABLE u ()")
            equal(expected, tables(cluster[1]))
