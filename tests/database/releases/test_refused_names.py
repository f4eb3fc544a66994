"""Data stays reachable if release 0.11 accepted names and a locale that are now refused."""
import re
from pathlib import Path

from cairntest.check import equal, fails
from cairntest.postgres import program
from cairntest.processes import run_program, temporary_directory
from releases import HERE, RELEASE_0_11, cairn, cluster_of, with_binaries


def rows(node, statement, **names):
    with node.connect(**names) as sql:
        return sql.query(statement).rows


@with_binaries
def data_of_release_0_11_is_reachable_after_unknown_names_and_a_locale():
    with cluster_of(RELEASE_0_11, 1) as cluster:
        node = cluster[1]
        rows(node, "CREATE TABLE orders AS SELECT 1 AS id", user="app", database="shop")
        rows(node, "ALTER TABLE orders OWNER TO former", user="app", database="shop")
        equal([("1",)], rows(node, "TABLE orders", user="app", database="reports"))
        rows(node, "CREATE DATABASE english LOCALE 'en_US.UTF-8'", user="app")
        rows(node, "CREATE TABLE fruit (name text PRIMARY KEY); INSERT INTO fruit VALUES ('apple'), ('Banana')",
             user="app", database="english")
        node.stop()
        node.release = ""
        node.start().await_serving()

        fails("28000", lambda: node.connect(user="app", database="shop"))
        fails("3D000", lambda: node.connect(database="reports"))  # nothing was written through it
        equal([("1",)], rows(node, "TABLE orders"))
        rows(node, "CREATE ROLE app LOGIN SUPERUSER")
        equal([("1",)], rows(node, "TABLE orders", user="app", database="shop"))
        fails("42P04", lambda: rows(node, "CREATE DATABASE shop"))
        equal([("Banana",), ("apple",)], rows(node, "TABLE fruit ORDER BY name", user="app", database="english"))
        cairn(cluster, 0, "check")


@with_binaries
def the_changelogs_step_gives_a_new_role_the_settings_that_it_had_on_release_0_11():
    changelog = (HERE.parents[2] / "final/docs/changelog.md").read_text()
    step = Path(temporary_directory(), "step.sql")
    step.write_text(re.findall(r"CREATE ROLE app LOGIN SUPERUSER;.*?\\gexec", changelog, re.DOTALL)[0])
    ask = """SELECT current_setting('TimeZone'), current_setting('DateStyle'),
        current_setting('default_transaction_isolation'), (TABLE origin)"""
    for path, origin in ("", "public"), ("""ALTER ROLE app SET search_path = "My shop", public""", "shop"):
        with cluster_of(RELEASE_0_11, 1) as cluster:
            node = cluster[1]
            with node.connect(user="app") as sql:
                sql.run(f"""CREATE TABLE origin AS SELECT 'public'; CREATE SCHEMA app; CREATE SCHEMA "My shop";
                    CREATE TABLE app.origin AS SELECT 'app'; CREATE TABLE "My shop".origin AS SELECT 'shop';
                    ALTER ROLE app SET TimeZone = 'Europe/Berlin'; ALTER ROLE app SET DateStyle = 'ISO, DMY';
                    ALTER ROLE app SET default_transaction_isolation = 'read committed'; {path}""")
            expected = [("Europe/Berlin", "ISO, DMY", "read committed", origin)]
            equal(expected, rows(node, ask, user="app"))
            node.stop()
            node.release = ""
            node.start().await_serving()
            equal(0, *run_program([program("psql"), "-Xq", "-vON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", node.port,
                                   "-U", "cairn", "-f", step]))
            equal(expected, rows(node, ask, user="app"))
