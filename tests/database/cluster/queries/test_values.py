"""Bit strings, JSON paths and password hashes where PostgreSQL cannot record the answer: limits,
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
def calls_with_only_literals_mean_bytes_rather_than_bit_strings():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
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
def answers_that_would_differ_from_postgresql_are_refused():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for pattern in "'^([^;]*;?)*$'", "'^(?:([^;]*);?){0,9}$'", "'^(a|;|)*$'":
            for call in ("substring('a;' FROM {})", "regexp_match('a;', {})", r"regexp_replace('a;', {}, '\1')",
                         "regexp_substr('a;', {}, 1, 1, '', 1)"):
                fails("0A000", lambda: sql.query("SELECT " + call.format(pattern)), "repeated group")
            equal([("t", "x")], sql.query(f"SELECT 'a;' ~ {pattern}, regexp_replace('a;', {pattern}, 'x')").rows)
        equal([("b;", "", "")], sql.query("""SELECT substring('a;b;' FROM '^([^;]+;?)*$'),
            substring('a;;' FROM '^(?:([^;]*);)*$'), substring('aa' FROM '(a*)+')""").rows)

        fails("0A000", lambda: sql.query("SELECT regexp_match('ab', '(?:(a)?b?)*')"), "repeated group")

        for ctype in "tr_TR.UTF-8", "az_AZ", "TR":
            fails("0A000", lambda: sql.query(f"CREATE DATABASE d TEMPLATE template0 LC_CTYPE '{ctype}'"), "case rules")
        sql.run("CREATE DATABASE d TEMPLATE template0 LC_CTYPE 'de_DE.UTF-8'")
        for action, feature in [("ENABLE ROW LEVEL SECURITY", "row-level security"), ("NO INHERIT u", "inheritance"),
                                ("ADD n int, NO FORCE ROW LEVEL SECURITY", "row-level security"),
                                ("ENABLE ALWAYS RULE r", "rules"), ("DETACH PARTITION p", "partitioning")]:
            fails("0A000", lambda: sql.query(f"ALTER TABLE t {action}"), feature)

        sql.run("CREATE DOMAIN code AS varchar(3)")
        for cast, value in ("code", "abcdef"), ("code[]", "{abcdef}"):
            fails("22001", lambda: sql.query(f"SELECT $1::{cast}", value))

        sql.run("CREATE TABLE a AS SELECT 1 AS id; CREATE TABLE b AS TABLE a")
        for row in "to_json(j)", "json_agg(j.*)", "j::text", "(SELECT to_jsonb(j))":
            query = f"SELECT {row} FROM (a JOIN b USING (id)) j"
            sql.run(query)
            for kind in "VIEW", "MATERIALIZED VIEW":
                fails("0A000", lambda: sql.query(f"CREATE {kind} v AS {query}"), "row of a join")
        sql.run("""CREATE VIEW v AS SELECT to_json(s), j.* FROM (SELECT * FROM a JOIN b USING (id)) s,
            (a JOIN b USING (id)) j; ALTER TABLE a ADD secret int""")
        equal([('{"id":1}', "1")], sql.query("TABLE v").rows)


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
def a_back_reference_to_a_group_that_a_repetition_can_skip_is_refused():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        # PostgreSQL gives false, {a}, false, false and false.
        for call in (r"'aba' ~ '^(?:(a)|b)*\1$'", r"regexp_match('ab', '(?:(a)|b)*\1?')",
                     r"'aba' ~ '^(?:(a)|b\1)+$'", r"'ababa' ~ '^(?:(a)?b\1)+$'", r"'abba' ~ '^(?:(a)*b){2}\1$'"):
            fails("0A000", lambda: sql.query(f"SELECT {call}"))
        for text, pattern in (("aab", r"^(?:(a)\1|b)*$"), ("abb", r"^(a|b)*\1$"), ("aa", r"^(?:(a)|b)\1$"),
                              ("aba", r"^(a)?(?:b\1)*$"), ("abxx", r"^(?:(a)|b)+(x)\2$")):
            equal("t", sql.query(f"SELECT '{text}' ~ '{pattern}'").value, pattern)
