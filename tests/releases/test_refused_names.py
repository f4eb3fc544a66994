"""Data stays reachable if release 0.11 accepted names and a locale that are now refused."""
from cairntest.check import equal, fails
from releases import RELEASE_0_11, cairn, cluster_of, with_binaries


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
