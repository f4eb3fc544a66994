"""Bit strings, JSON paths and password hashes where PostgreSQL cannot record the answer: limits, feature levels,
feeds and backups, and the worker thread of crypt."""
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster, temporary_directory, until
from helpers.feeds import brief, run_feed
from helpers.nodes import cairn
from helpers.statements import sqlstate_of

SLOW_HASH = "crypt(n::text, '$2a$12$abcdefghijklmnopqrstuu')"


@test
def values_reach_feeds_backups_and_indexes():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql:
        sql.run("CREATE TABLE t (id bit(4) PRIMARY KEY, more varbit UNIQUE, path jsonpath, name text UNIQUE)")
        sql.run("INSERT INTO t VALUES (X'a', '011', '$.a', 'n')")
        for condition in ("id = B'1010'::varbit", "more = B'011'", "name ~>~ 'm' ORDER BY name USING ~<~"):
            within(str(sql.query(f"EXPLAIN SELECT id FROM t WHERE {condition}").rows), "Index Cond")
        equal(["reset", {"id": "1010", "more": "011", "path": '$."a"', "name": "n"}],
              brief(run_feed(source, "t", "--initial-scan", "--name=f")))
        cairn(source, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as sql:
            equal("10", sql.query("""SELECT id::int FROM t WHERE more = '011' AND '{"a": 1}' @? path""").value)


@test
def values_wait_for_feature_level_3():
    with Cluster(nodes=1, flags=["--max-feature-level=2"]) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t (s text, j jsonb)")
        for value in ("B'1'", "1::bit", "'1'::varbit", "\"bit\"(1, 2)", "'$'::jsonpath", "j @? '$'", "j @@ '$'",
                      "jsonb_path_exists(j, '$')", "pg_column_size(s)", "digest(s, 'md5')", "gen_salt('bf')",
                      "crypt(s, s)", "s ~<~ s", "rank() OVER (ORDER BY s USING <)", "to_json((SELECT u FROM t u))"):
            fails("0A000", lambda: sql.run(f"CREATE VIEW v AS SELECT {value} AS a FROM t"), "feature level")
        # Calls with only literals keep the meaning that they had before there were bit strings.
        equal("1 3", sql.query(r"SELECT get_bit('\x02', 1) || ' ' || bit_count('\x07')").value)


@test
def values_beyond_the_subset_or_the_limits_are_refused():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for path, name in (("$.a + 1", "arithmetic"), ("$.**", ".**"), ("$.size()", "size()"),
                           ("$[0 to 1]", "subscript"), ('$ ? (@ like_regex "a" flag "x")', "flag x"),
                           ('$ ? (@ starts with "a")', "starts with"), ("$ ? ((@ > 1) is unknown)", "is unknown")):
            fails("0A000", lambda: sql.query("SELECT $1::jsonpath", path), name)
        for sqlstate, value in (("54001", "('$' || repeat('.a', 128))::jsonpath"),
                                ("54001", "(repeat('(', 9000) || '$')::jsonpath"),
                                ("54000", "('$.' || repeat('a', 65534))::jsonpath"),
                                ("54000", "repeat('1', 1048577)::varbit"), ("54000", "0::bit(1048576) || B'1'"),
                                ("54000", "gen_salt('bf', 17)"), ("54000", "crypt(repeat('a', 512), '$1$a')"),
                                ("54000", "crypt('a', '$2a$31$abcdefghijklmnopqrstuu')"),
                                ("0A000", "crypt('a', '$6$rounds=999999999$a')")):
            equal(sqlstate, sqlstate_of(sql.run, f"SELECT {value}"), value)
        nested = "$[*] ? (" + "exists($[*] ? (" * 20 + "@ > 9" + "))" * 20 + ")"
        sql.run("SET statement_timeout = '50ms'")
        equal("57014", sqlstate_of(sql.run, f"SELECT '[1, 2, 3, 4, 5, 6, 7, 8]' @? '{nested}'"))


@test
def password_hashes_leave_the_node_responsive_and_can_be_cancelled():
    """The statements would run for hours, so the observer's answers prove that it was served meanwhile."""
    with Cluster(nodes=1) as cluster, cluster[1].connect() as observer, ThreadPoolExecutor(3) as pool:
        hashers = [cluster[1].connect() for _ in range(3)]
        results = [pool.submit(sqlstate_of, sql.run, f"SELECT count({SLOW_HASH}) FROM generate_series(1, 100000) n")
                   for sql in hashers]
        active = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'SELECT count(crypt%'"
        until("all hash", lambda: observer.query(active).value == "3")
        equal("13", observer.query("SELECT length(crypt('takes its turn', 'ab'))").value)
        observer.run(f"SELECT pg_terminate_backend({hashers[0].pid})")
        for sql in hashers[1:]:
            observer.run(f"SELECT pg_cancel_backend({sql.pid})")
        equal(["57014", "57014"], [result.result() for result in results[1:]])
        equal("13", observer.query("SELECT length(crypt('the queue is empty', 'ab'))").value)


@test
def what_release_0_6_cannot_read_is_not_stored_at_level_4():
    queries = ["SELECT '(1,2)'::point", "SELECT point(1, 2) <-> point(3, 4)", "SELECT setseed(0)",
               "SELECT to_number('1', '9')", "SELECT uuid_generate_v1()", "SELECT U&'a'", "SELECT to_json(ROW(1))",
               "SELECT percentile_disc(ARRAY[0.5]) WITHIN GROUP (ORDER BY 1)", "SELECT xmin AS x FROM pg_class",
               "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY interval '1 day')", "SELECT ('(1)'::text).grantor",
               "SELECT name FROM pg_show_all_settings()", "SELECT grantee FROM aclexplode('{}')",
               "SELECT name FROM pg_timezone_names", "SELECT relid FROM pg_stat_all_tables",
               "SELECT pg_index_column_has_property(0, 1, 'asc')"]
    columns = ["SELECT wal_bytes FROM pg_stat_statements", "SELECT type_udt_name FROM information_schema.routines"]
    with Cluster(nodes=1, flags=["--max-feature-level=4"]) as cluster, cluster[1].connect() as sql:
        for query in queries + columns:
            fails("0A000" if query in queries else "42703", lambda: sql.query(f"CREATE VIEW v AS {query}"))
        sql.query("CREATE TABLE t (a text PRIMARY KEY)")
        fails("0A000", lambda: sql.query("CLUSTER t USING t_pkey"))
        fails("42704", lambda: sql.query("CREATE VIEW v AS SELECT 't'::regtype"))
        fails("0A000", lambda: sql.query("DO $$ BEGIN ALTER TABLE t ADD CHECK (a <> U&'a'); END $$"))
        fails("0A000", lambda: sql.query("CREATE FUNCTION f() RETURNS text LANGUAGE sql AS $$ SELECT U&'a' $$"))
        equal(16, len(sql.query("SELECT * FROM pg_stat_statements").columns))
        equal("calls", sql.query("SELECT * FROM pg_stat_statements s (a, b, c, d, e, f)").columns[6])
        equal("cairn", sql.query("SELECT DISTINCT rolname FROM pg_stat_statements, pg_roles WHERE oid = userid").value)
        sql.query("CREATE VIEW v AS SELECT FROM pg_stat_user_tables, pg_stat_user_indexes, information_schema.columns")


@test
def definitions_that_release_0_7_cannot_read_need_level_6():
    path = """'$ ? (@ like_regex "a")'"""
    with Cluster(nodes=1, flags=["--max-feature-level=5"]) as cluster, cluster[1].connect() as sql:
        for statement in (f"CREATE TABLE t (j jsonb, p jsonpath, CHECK (j @? coalesce(p, {path})))",
                          f"CREATE TABLE t (p jsonpath DEFAULT {path})", f"CREATE VIEW v AS SELECT {path}::jsonpath",
                          "CREATE VIEW v AS TABLE information_schema.column_privileges"):
            fails("0A000", lambda: sql.run(statement), "feature level 6")
        equal("f", sql.query(f"SELECT '1'::jsonb @? {path}").value)
