"""Linguistic collations, where PostgreSQL has nothing to compare with: nodes that lack a locale, feature levels,
what an index refuses and serves, and backups. tests/database/sql compares the answers."""
import os

from cairntest import locales, pgwire
from cairntest.check import equal, test, within
from cairntest.processes import Cluster, temporary_directory
from helpers.nodes import cairn

WORDS = "SELECT i, (ARRAY['anna', 'Bob', 'Zoe', 'émile'])[1 + i % 4] || i FROM generate_series(1, 20000) i"
FIRST = "SELECT min(name), count(*) FROM t WHERE name < 'c'"


def refusal(session, statement):
    """The SQLSTATE, the message and the hint."""
    try:
        session.query(statement)
    except pgwire.PgError as error:
        return f"{error.sqlstate} {error.message} {error.fields.get('H', '')}"
    raise AssertionError(f"accepted: {statement}")


def plan(session, statement):
    return "\n".join(line for line, in session.query(f"EXPLAIN (COSTS off) {statement}").rows)


def new_database(cluster, locale):
    with cluster[1].connect() as admin:
        admin.query(locales.create_database("shop", locale))
    session = cluster[1].connect(database="shop")
    session.run(f"CREATE TABLE t (id int PRIMARY KEY, name text UNIQUE); INSERT INTO t {WORDS}; ANALYZE t")
    return session


@test
def a_node_without_the_locale_fails_and_others_do_its_work():
    locales.generate_english()
    with Cluster() as cluster, new_database(cluster, locales.ENGLISH) as sql:
        table = (int(sql.query("SELECT 't'::regclass::oid").value) - 16384) // 256  # sql_table_id
        split = cairn(cluster, "range", "split", f"/{table}/1/5000").split()[1]
        cluster[3].kill()
        cluster[3].start(env={**os.environ, "LOCPATH": str(temporary_directory())}).await_serving()
        cluster.await_converged()
        cairn(cluster, "range", "transfer", split, "3")
        within(plan(sql, FIRST), "Gather from Ranges")
        equal([("anna100", "10000")], sql.query(FIRST).rows)
        with cluster[3].connect(database="shop") as lacking:
            for statement in FIRST, "SELECT name FROM t ORDER BY name LIMIT 1", "SELECT 'a' < 'B'":
                within(refusal(lacking, statement), "42704", "en_US.UTF-8", "locale-gen")
            within(refusal(lacking, 'CREATE TABLE u (a text COLLATE "en_US")'), "42704", "locale-gen")
            within(refusal(lacking, locales.create_database("other", locales.ENGLISH)), "42704", "locale-gen")
            lacking.run("INSERT INTO t VALUES (0, 'new')")
            equal("0", lacking.query("SELECT id FROM t WHERE name = 'new'").value)


@test
def no_index_depends_on_a_linguistic_order():
    with Cluster(nodes=1) as cluster, new_database(cluster, "en-US") as sql:
        sql.run("CREATE FUNCTION early(x text) RETURNS boolean IMMUTABLE LANGUAGE sql AS $$SELECT x < 'c'$$")
        for index in ("(least(name, 'c'))", "(id) WHERE name < 'c'", "(id) WHERE name < ANY ('{a,c}')",
                      "(early(name))", "((ARRAY[name] < '{c}'))"):
            within(refusal(sql, f"CREATE INDEX ON t {index}"), "0A000", 'COLLATE "C"')
        sql.run('CREATE INDEX ON t (early(name COLLATE "C")) WHERE name COLLATE "C" < \'c\'')
        sql.run('CREATE TABLE u (name text COLLATE "C"); CREATE INDEX ON u (name) WHERE name < \'c\'')
        within(refusal(sql, "ALTER TABLE u ALTER name TYPE text"), "0A000", "linguistic")
        sql.run("CREATE FUNCTION late(x text) RETURNS boolean IMMUTABLE LANGUAGE sql AS $$SELECT x <> 'c'$$")
        sql.run("CREATE INDEX ON t (late(name))")
        refusal(sql, "CREATE OR REPLACE FUNCTION late(x text) RETURNS boolean IMMUTABLE LANGUAGE sql "
                     "AS $$SELECT x > 'c'$$")


@test
def an_index_serves_equality_prefixes_and_byte_order():
    with Cluster(nodes=1) as cluster, new_database(cluster, "en-US") as sql:
        for query in ("WHERE name = 'Bob1'", "WHERE name LIKE 'Bob11%'", 'ORDER BY name COLLATE "C" LIMIT 20',
                      "WHERE name COLLATE \"C\" > 'Bob1' ORDER BY name COLLATE \"C\" LIMIT 20"):
            shown = plan(sql, f"SELECT id FROM t {query}")
            assert "t_name_key" in shown and "Sort" not in shown, shown
        within(plan(sql, "SELECT id FROM t WHERE name > 'Bob1' ORDER BY name LIMIT 20"), "Sort Key: name",
               "(name > 'Bob1'::text)")


@test
def a_backup_keeps_the_order():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, new_database(source, "en-US"):
        cairn(source, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect(database="shop") as sql:
            equal([("anna100", "10000")], sql.query(FIRST).rows)


@test
def linguistic_collations_need_feature_level_10():
    with Cluster(nodes=1, flags=["--max-feature-level=9"]) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t (a text)")
        for statement in (locales.create_database("shop", "en-US"), 'CREATE TABLE u (a text COLLATE "en-x-icu")',
                          'CREATE INDEX ON t (a COLLATE "en-x-icu")', 'CREATE DOMAIN d AS text COLLATE "en-x-icu"',
                          'CREATE VIEW v AS SELECT a FROM t ORDER BY a COLLATE "en-x-icu"',
                          "ALTER TABLE t ADD CHECK (a COLLATE \"en-x-icu\" < 'c')",
                          'SELECT min(a COLLATE "en-x-icu") FROM t'):
            within(refusal(sql, statement), "cairn cluster upgrade")
