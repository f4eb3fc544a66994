"""Materialized views, index methods and system columns: what needs a cluster, or differs from PostgreSQL."""
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster, temporary_directory

SCHEMA = """CREATE TABLE sale (id int PRIMARY KEY, shop int, note text);
    INSERT INTO sale SELECT i, nullif(i % 4, 0), 'n' || i FROM generate_series(1, 40) i;
    CREATE MATERIALIZED VIEW total AS SELECT shop, count(*) AS n FROM sale GROUP BY shop WITH NO DATA;
    CREATE UNIQUE INDEX ON total (shop)"""
TOTAL = "SELECT count(*), sum(n) FROM total"


@test
def refreshes_on_all_nodes_disturb_neither_readers_nor_each_other():
    with Cluster(nodes=3) as cluster, cluster[1].connect() as session, cluster[2].connect() as reader:
        session.run(SCHEMA)
        fails("55000", lambda: reader.query(TOTAL))
        session.run("REFRESH MATERIALIZED VIEW total")
        reader.run("BEGIN")
        equal([("4", "40")], reader.query(TOTAL).rows)

        def sell(number):
            with cluster[number].connect() as seller:
                for turn in range(5):
                    seller.run(f"INSERT INTO sale VALUES ({100 * number + turn}, NULL)")
                    seller.run("REFRESH MATERIALIZED VIEW CONCURRENTLY total")

        with ThreadPoolExecutor() as pool:
            list(pool.map(sell, (1, 2, 3)))
        equal([("4", "40")], reader.query(TOTAL).rows)
        reader.run("COMMIT")
        equal([("4", "55")], reader.query(TOTAL).rows)
        fails("42809", lambda: reader.query("READ FEED FOR total"))
        equal(0, cluster.cairn("check")[0])


@test
def plain_refreshes_on_all_nodes_never_show_a_partial_view():
    with Cluster(nodes=3) as cluster, cluster[1].connect() as session:
        session.run(SCHEMA)

        def refresh(number):
            with cluster[number].connect() as connection:
                for turn in range(4):
                    connection.run("REFRESH MATERIALIZED VIEW " + "CONCURRENTLY " * (turn % 2) + "total")
                    equal([("4", "40")], connection.query(TOTAL).rows)

        with ThreadPoolExecutor() as pool:
            list(pool.map(refresh, (1, 2, 3)))
        equal(0, cluster.cairn("check")[0])


@test
def a_backup_keeps_materialized_views_and_indexes():
    place = f"{temporary_directory()}/backup"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(SCHEMA + """; REFRESH MATERIALIZED VIEW total; DELETE FROM sale WHERE id > 4;
            CREATE INDEX by_note ON sale USING hash (note); CREATE UNIQUE INDEX ON sale (shop) NULLS NOT DISTINCT""")
        equal(0, cluster.cairn("backup", f"--to={place}")[0])
    with Cluster(nodes=1) as cluster:
        equal(0, cluster.cairn("restore", f"--from={place}")[0])
        with cluster[1].connect() as session:
            equal([("4", "40")], session.query(TOTAL).rows)
            session.run("REFRESH MATERIALIZED VIEW CONCURRENTLY total")
            equal([("4", "4")], session.query(TOTAL).rows)
            fails("23505", lambda: session.run("INSERT INTO sale VALUES (50, NULL)"))
            equal("2", session.query("SELECT id FROM sale WHERE note = $1", "n2").value)
        equal(0, cluster.cairn("check")[0])


@test
def a_hash_index_serves_equality_and_a_brin_index_ranges():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE t (id int PRIMARY KEY, trace text, at int);
            INSERT INTO t SELECT i, 't' || i, i FROM generate_series(1, 3000) i;
            CREATE INDEX hashed ON t USING hash (trace); CREATE INDEX ranged ON t USING brin (at); ANALYZE t""")

        def plan(query):
            return "\n".join(line for line, in session.query(f"EXPLAIN {query}").rows)

        within(plan("SELECT * FROM t WHERE trace = 't5'"), "hashed", "(trace = 't5'")
        within(plan("SELECT * FROM t a JOIN t b USING (trace) WHERE a.id = 1"), "hashed")
        within(plan("SELECT * FROM t WHERE at BETWEEN 5 AND 9"), "ranged")
        equal(False, "hashed" in plan("SELECT trace FROM t WHERE trace > 't5' ORDER BY trace LIMIT 1"))


@test
def other_uses_of_system_columns_are_refused():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("CREATE TABLE t (a int PRIMARY KEY); CREATE VIEW v AS TABLE t")
        upsert = "INSERT INTO t VALUES (1) ON CONFLICT (a) DO UPDATE SET a = 1 "
        for statement in ["SELECT * FROM t WHERE ctid = '(0,1)'", "SELECT ctid FROM v", "SELECT ctid FROM pg_class",
                          "CREATE INDEX ON t ((ctid::text))", "ALTER TABLE t ADD CHECK (ctid IS NOT NULL)",
                          "SELECT xmax FROM t", "UPDATE t SET a = 1 RETURNING xmax", upsert + "WHERE t.xmax = 0",
                          upsert + "WHERE excluded.ctid = t.ctid", upsert + "RETURNING xmin",
                          upsert + "RETURNING (SELECT xmax FROM t)"]:
            fails("0A000", lambda: session.run(statement))


@test
def only_a_concurrent_refresh_can_read_the_view_itself():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE FUNCTION previous() RETURNS int LANGUAGE sql AS 'SELECT 0';
            CREATE MATERIALIZED VIEW counter AS SELECT previous() + 1 AS n;
            CREATE UNIQUE INDEX ON counter (n);
            CREATE OR REPLACE FUNCTION previous() RETURNS int LANGUAGE sql AS 'SELECT max(n) FROM counter'""")
        fails("0A000", lambda: session.run("REFRESH MATERIALIZED VIEW counter"))
        session.run("REFRESH MATERIALIZED VIEW CONCURRENTLY counter")
        equal("2", session.query("TABLE counter").value)
