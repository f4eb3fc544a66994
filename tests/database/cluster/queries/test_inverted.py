"""Inverted indexes on real nodes: plans, limits, bulk loads, and the tools that copy a database."""
import subprocess

from cairntest import postgres
from cairntest.check import equal, fails, slow, test, within
from cairntest.processes import Cluster, temporary_directory

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int, tags int[], body text)"


def plan(sql, query, *parameters):
    return "\n".join(line for line, in sql.query("EXPLAIN (COSTS OFF) " + query, *parameters).rows)


def check(cluster):
    code, text = cluster.cairn("check", deadline_s=600)
    assert code == 0, text
    return text


def psql(cluster, script, database="cairn"):
    subprocess.run([postgres.program("psql"), f"postgresql://cairn@127.0.0.1:{cluster.port}/{database}", "-Xq",
                    "-v", "ON_ERROR_STOP=1", "-o", "/dev/null"], input=script, text=True, check=True)


@test
def the_planner_searches_the_index_and_rechecks_the_rows():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(TABLE + "; INSERT INTO t SELECT g, g % 50, ARRAY[g, 0], 'w' || g FROM generate_series(1, 5000) g")
        sql.run("CREATE INDEX both_ ON t USING gin (n, tags)")
        sql.run("CREATE INDEX part ON t USING gin (to_tsvector('english', body)) WHERE n > 0; ANALYZE t")
        equal("Inverted Index Scan using both_ on t\n  Index Cond: ((n = $1) AND (tags @> $2))\n"
              "  Recheck Cond: ((n = $1) AND ($2 <@ tags))",
              plan(sql, "SELECT * FROM t WHERE n = $1 AND $2 <@ tags", "7", "{7}"))
        words = "to_tsvector('english', body) @@ "
        for query in ("SELECT * FROM t WHERE tags && '{7}' ORDER BY id LIMIT 10", "DELETE FROM t WHERE tags @> '{7}'",
                      "SELECT * FROM t WHERE tags @> '{7}' OR id = 9",
                      f"SELECT * FROM t WHERE n > 0 AND {words} plainto_tsquery('w7')",
                      f"SELECT * FROM t, to_tsquery('english', 'w7') q WHERE n > 0 AND {words} q"):
            within(plan(sql, query), "Inverted Index Scan")
        for query in ("SELECT * FROM t WHERE id = 7 AND tags @> '{7}'", f"SELECT * FROM t WHERE {words} 'w7'"):
            assert "Inverted" not in plan(sql, query), query


@test
def terms_are_limited_in_number_but_not_in_length():
    with Cluster(nodes=1) as cluster, cluster[1].connect(timeout_s=120) as sql:
        sql.run(TABLE + "; CREATE INDEX ON t USING gin (tags, body)")
        insert = "INSERT INTO t (id, tags) SELECT {}, array_agg({}) FROM generate_series(1, {}) g".format
        fails("54000", lambda: sql.query(insert(1, "g", 65537)))
        sql.query(insert(1, "g % 65536", 70000))
        equal("1", sql.query("SELECT id FROM t WHERE tags @> '{0, 65535}'").value)
        equal("1", sql.query("SELECT id FROM t WHERE tags && ARRAY(SELECT generate_series(0, 1100))").value)
        equal("1", sql.query("SELECT id FROM t WHERE tags @> ARRAY(SELECT generate_series(1, 1100))").value)
        sql.query("INSERT INTO t (id, body) SELECT g, repeat('x', 100000) || g FROM generate_series(2, 4) g")
        equal("3", sql.query("SELECT id FROM t WHERE body = repeat('x', 100000) || '3'").value)
        sql.run("CREATE TABLE wide AS SELECT array_agg(g) AS tags FROM generate_series(1, 65537) g")
        fails("54000", lambda: sql.query("CREATE INDEX ON wide USING gin (tags)"))
        equal("0", sql.query("SELECT count(*) FROM pg_indexes WHERE tablename = 'wide'").value)


@test
def rows_with_the_most_terms_can_be_checked():
    """Their entries alternate. Computing a row's terms for each entry would take 8 billion steps."""
    with Cluster(nodes=1) as cluster, cluster[1].connect(timeout_s=120) as sql:
        sql.run(TABLE + "; CREATE INDEX ON t USING gin (tags)")
        sql.query("INSERT INTO t (id, tags) SELECT g, ARRAY(SELECT generate_series(1, 65536)) "
                  "FROM generate_series(1, 2) g")
        within(check(cluster), "131074 rows and entries")


@test
def dumps_backups_and_feeds_keep_the_index_and_show_only_rows():
    search = "SELECT id FROM t WHERE tags @> '{7}' AND body LIKE '%w7%'"
    backup = temporary_directory() + "/backup"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(TABLE + "; CREATE INDEX ON t USING gin (tags, body gin_trgm_ops) WHERE id > 0")
        before = sql.query("SELECT cluster_logical_timestamp()").value
        sql.query("INSERT INTO t SELECT g, 0, ARRAY[g, 0], 'w' || g FROM generate_series(1, 300) g")
        now = sql.query("SELECT cluster_logical_timestamp()").value
        equal(301, len(sql.query("READ FEED FOR t WITH (cursor = $1, until = $2)", before, now).rows))
        dump = subprocess.check_output([postgres.program("pg_dump"), f"postgresql://cairn@127.0.0.1:{cluster.port}"],
                                       text=True)
        within(dump, "CREATE EXTENSION IF NOT EXISTS pg_trgm WITH SCHEMA public",
               "USING gin (tags, body public.gin_trgm_ops) WHERE (id > 0)")
        sql.query("DROP TABLE t")
        psql(cluster, dump)
        equal(0, cluster.cairn("backup", f"--to={backup}")[0])
    with Cluster(nodes=1) as cluster:
        equal(0, cluster.cairn("restore", f"--from={backup}")[0])
        with cluster[1].connect() as sql:
            within(plan(sql, search + " AND id > 0"), "Inverted Index Scan")
            equal("7", sql.query(search + " AND id > 0").value)
        check(cluster)


@test
def a_build_without_room_to_sort_is_complete_all_the_same():
    with Cluster(nodes=1, flags=["--sql-disk=1M"]) as cluster, cluster[1].connect(timeout_s=120) as sql:
        sql.run(TABLE + "; INSERT INTO t (id, tags) SELECT g, ARRAY[g, g + 1, g + 2] FROM generate_series(1, 15000) g")
        sql.run("SET work_mem = '64kB'; BEGIN; CREATE INDEX ON t USING gin (tags); COMMIT")
        within(plan(sql, "SELECT id FROM t WHERE tags && '{3, 15000}'"), "Inverted Index Scan")
        equal("6", sql.query("SELECT count(*) FROM t WHERE tags && '{3, 15000}'").value)
        check(cluster)


@slow
def loads_of_rows_with_many_terms_exceed_a_transaction():
    """One batch of these rows has more entries than a transaction can buffer."""
    tags = ",".join(map(str, range(1000)))
    with Cluster(nodes=1) as cluster, cluster[1].connect(timeout_s=600) as sql:
        sql.run(TABLE + "; CREATE INDEX ON t USING gin (tags)")
        psql(cluster, "COPY t (id, tags) FROM STDIN;\n" + "".join(f"{i}\t{{{tags}}}\n" for i in range(900)) + "\\.\n")
        for statement in "SELECT 1", "ALTER TABLE t ALTER id TYPE numeric", "REINDEX TABLE t":
            sql.query(statement)
            equal("900", sql.query("SELECT count(*) FROM t WHERE tags @> '{0, 999}'").value)
