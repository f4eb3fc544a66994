"""Estimates, the work that a LIMIT spares, and writes through the arms of an OR. ../../sql/plans.py checks answers."""
import contextlib
import re
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster, until


@contextlib.contextmanager
def analyzed(rows, indexes):
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t (id int PRIMARY KEY, day int, few int, rare int, flag bool, s text, tags int[]);"
                "INSERT INTO t SELECT i, i / 3, i % 4, CASE WHEN i % 50 = 0 THEN i END, i % 50 = 1, 'w' || i, "
                f"ARRAY[-1, i] FROM generate_series(1, {rows}) i;"
                + "".join(f"CREATE INDEX ON t {index};" for index in indexes))
        sql.query("ANALYZE t")
        yield sql


def plan(sql, query, options="ANALYZE, COSTS off, TIMING off"):
    return "\n".join(line for line, in sql.query(f"EXPLAIN ({options}) {query}").rows)


def most_rows(text):
    return max(map(int, re.findall(r"(?:rows=|loops=|by Filter: )(\d+)", text)))


@test
def estimates_are_close_and_choose_the_index():
    with analyzed(3000, ["(day)", "(few)", "(flag)", "(s) WHERE rare IS NOT NULL", "USING gin (tags)"]) as sql:
        for scan, conditions in {
                "Index Scan": ["rare IS NOT NULL", "flag", "flag IS TRUE", "id BETWEEN 1010 AND 1030", "id > 2988"],
                "Seq Scan": ["NOT flag", "few <> 1", "few NOT IN (1)", "NOT (rare > 1500)", "few = 1", "day > 700",
                             "few = ANY ('{1,2}')", "s LIKE '%w%'", "tags @> '{-1}'"]}.items():
            for condition in conditions:
                text = plan(sql, f"SELECT * FROM t WHERE {condition}", "ANALYZE")
                estimated, actual = map(int, re.findall(r"rows=(\d+)", text)[:2])
                assert 0.8 < estimated / actual < 1.25 and scan in text, text
        for guessed in "tags @> '{7}'", "day > (SELECT 990)", "few = (SELECT 9)":
            within(plan(sql, f"SELECT * FROM t WHERE {guessed}"), "Index Scan")


@test
def a_limit_stops_the_work_or_the_plan_is_abandoned():
    with analyzed(8000, ["(day)", "(few)"]) as sql:
        for query in ["SELECT * FROM t ORDER BY day DESC, id",
                      "SELECT * FROM t WHERE s LIKE '%w%' ORDER BY day",
                      "SELECT * FROM t WHERE NOT EXISTS (SELECT FROM t u WHERE u.day = t.id) ORDER BY id DESC",
                      "SELECT * FROM t LEFT JOIN t u ON u.id = t.rare WHERE u.id IS NULL ORDER BY t.day",
                      "SELECT * FROM t JOIN t u ON u.id = t.day WHERE u.s LIKE '%w%' ORDER BY t.day, u.s",
                      "SELECT * FROM t WHERE day > 2000",
                      "SELECT * FROM t, LATERAL (SELECT s FROM t u WHERE u.day = t.id LIMIT 1) u ORDER BY t.id",
                      "SELECT id FROM t UNION ALL SELECT day FROM t ORDER BY 1 OFFSET 3",
                      "SELECT rank() OVER (ORDER BY day), sum(id) OVER (PARTITION BY day) FROM t ORDER BY day"]:
            text = plan(sql, query + " LIMIT 5")
            assert most_rows(text) < 100 and "at the ranges" not in text, text
        within(plan(sql, "SELECT * FROM t ORDER BY few, s LIMIT 5"), "Top-N Sort")
        late = "SELECT id FROM t WHERE id + few < 6 ORDER BY day DESC, id LIMIT 5"
        text = plan(sql, late)
        assert text.startswith("Fallback") and "never" not in text and most_rows(text) < 2000, text
        equal(["4", "1", "2"], [id_ for id_, in sql.query(late).rows])


@test
def hashing_a_correlated_join_ignores_exceptions_of_rows_that_nobody_reaches():
    with analyzed(1000, []) as sql:
        query = ("SELECT count(*) FROM generate_series(1, {}) i WHERE i = 1 OR EXISTS "
                 "(SELECT FROM t JOIN t u ON u.id = checked(t.id) WHERE t.day = i)")
        for code in "P0001", "U1234", "23514", "0A000", "57014":
            sql.query("CREATE OR REPLACE FUNCTION checked(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql "
                      f"AS $$BEGIN IF n = 300 THEN RAISE 'bad' USING ERRCODE = '{code}'; END IF; RETURN n; END$$")
            equal("49", sql.query(query.format(49)).value)
            fails(code, lambda: sql.query(query.format(100)), "bad")


@test
def a_keyset_page_does_not_skip_through_a_secondary_index():
    with analyzed(3000, ["(few)", "(day)"]) as sql:
        for query, first in [("SELECT max(id) FROM t WHERE few = 1 AND id < 1500", "1497"),
                             ("SELECT min(id) FROM t WHERE few = 1 AND id > 1500", "1501"),
                             ("SELECT id FROM t WHERE few = 1 AND id > 1500 AND id < 2900 ORDER BY id LIMIT 3",
                              "1501")]:
            within(plan(sql, query), "t_pkey")
            equal(first, sql.query(query).rows[0][0])
        within(plan(sql, "SELECT min(id) FROM t WHERE few = 1 AND id < 1500"), "t_few_idx")
        within(plan(sql, "SELECT max(id) FROM t WHERE day = 7 AND id < 1500"), "t_day_idx")


@test
def a_write_through_arms_changes_each_row_once_after_a_lock_wait():
    update = "UPDATE r SET n = n + 1, b = 1 WHERE id = 1 OR a = 1 OR b = 1"
    changes = {"n = 10 WHERE id = 1": "11 1 1 0",
               "a = 1, b = 0 WHERE id = 3": "1 1 1 0",  # to an earlier arm
               "a = 0, b = 1 WHERE id = 2": "1 1 1 0",  # to a later one
               "a = 1 WHERE id = 3": "1 1 1 0",  # in both
               "b = 0 WHERE id = 3": "1 1 0 0",  # in none
               "id = 0 WHERE id = 1": "1 1 1 0"}
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as rival, \
            ThreadPoolExecutor() as threads:
        sql.run("CREATE TABLE r (id int PRIMARY KEY, a int, b int, n int DEFAULT 0);"
                "CREATE INDEX ON r (a); CREATE INDEX ON r (b)")
        within(plan(sql, update), "Append")
        for isolation in "read committed", "repeatable read", "serializable":
            sql.query(f"SET default_transaction_isolation = '{isolation}'")
            for change, expected in changes.items():
                sql.run("DELETE FROM r; INSERT INTO r VALUES (1, 1, 1), (2, 1, 0), (3, 0, 1), (4, 0, 0)")
                rival.run(f"BEGIN; UPDATE r SET {change}")
                waiting = threads.submit(sql.query, update)
                until("the update waits", lambda: rival.query("SELECT FROM pg_locks WHERE NOT granted").rows)
                rival.query("COMMIT")
                waiting.result()
                found = sql.query("SELECT string_agg(n::text, ' ' ORDER BY id) FROM r").value
                assert found == expected, f"{isolation}, {change}: {found}"


def rows_read(text):
    """By all scans of an analyzed plan, in all their loops."""
    scans = re.findall(r"Scan.* on .*rows=(\d+) loops=(\d+)\)(?:\n *(?:Index Cond|Filter): .*)*"
                       r"(?:\n *Rows Removed by Filter: (\d+))?", text)
    return sum((int(rows) + int(removed or 0)) * int(loops) for rows, loops, removed in scans)


def reads_at_most(most, sql, query):
    text = plan(sql, query)
    assert 0 < rows_read(text) <= most, f"{rows_read(text)} rows: {query}\n{text}"


@test
def every_switch_changes_a_plan_and_cached_plans_follow():
    join = "SELECT * FROM t JOIN t u ON u.id = t.day"
    queries = {"view_merge": "SELECT * FROM t, (SELECT a.id FROM t a, t b WHERE b.id = a.day) u WHERE u.id = t.few",
               "condition_pushdown": "SELECT day FROM t GROUP BY day HAVING day = 5",
               "minmax": "SELECT max(day) FROM t",
               "limit_pushdown": "SELECT id FROM t UNION ALL SELECT day FROM t ORDER BY 1 LIMIT 1",
               "outer_join_reduction": "SELECT * FROM t LEFT JOIN t u ON u.id = t.day WHERE u.few = 1",
               "derived_conditions": f"{join} WHERE t.day < 900",
               "seqscan": "SELECT * FROM t WHERE day > 5",
               "indexscan": "SELECT * FROM t WHERE id = 5",
               "indexonlyscan": "SELECT day FROM t WHERE day = 5",
               "bitmapscan": "SELECT * FROM t WHERE id = 5 OR day = 5",
               "sort": "SELECT * FROM t ORDER BY day",
               "semijoin": "SELECT * FROM t WHERE id IN (SELECT day FROM t)",
               "material": "SELECT (SELECT count(*) FROM t u WHERE u.s = t.s) FROM t",
               "join_search": "SELECT * FROM t a, t b, unnest(b.tags) tag WHERE a.id = tag",
               "hashjoin": join,
               "nestloop": f"{join} WHERE t.id < 5",
               "first_rows": f"{join} ORDER BY t.id LIMIT 5",
               "incremental_sort": "SELECT * FROM t ORDER BY day, s LIMIT 5",
               "alternatives": f"SELECT EXISTS ({join} WHERE t.s = o.s) FROM t o",
               "range_pushdown": "SELECT count(*) FROM t",
               "broadcast_join": "SELECT count(*) FROM t JOIN (VALUES (1), (2)) v(few) USING (few)"}
    with analyzed(1500, ["(day)"]) as sql:
        for name, query in queries.items():
            before = plan(sql, query, "COSTS off")
            sql.query(f"SET enable_{name} = off")
            assert plan(sql, query, "COSTS off") != before, f"enable_{name}\n{before}"
            sql.query(f"RESET enable_{name}")
        repeated = "SELECT (SELECT s FROM t u WHERE u.id = t.few) FROM t WHERE id < 21"
        within(plan(sql, repeated), "loops=4")
        sql.query("SET enable_memoize = off")
        within(plan(sql, repeated), "loops=20")
        sql.query("CREATE INDEX ON t (s)")
        sql.query("PREPARE two AS SELECT id FROM t WHERE s IN ('w9', 'w10')")
        equal("10", sql.query("EXECUTE two").rows[0][0])  # in the order of the index
        sql.query("SET enable_indexscan = off")
        equal("9", sql.query("EXECUTE two").rows[0][0])


@test
def a_lost_gamble_costs_little_more_than_the_safe_plan():
    with analyzed(6000, []) as sql:
        sql.query("UPDATE t SET few = CASE WHEN id < 4 THEN 99 ELSE id % 20 END")
        sql.query("CREATE INDEX ON t (few, s)")
        sql.query("ANALYZE t")
        for query in ["SELECT s FROM t WHERE few = 99 ORDER BY id DESC LIMIT 1",
                      "SELECT * FROM t JOIN t u ON u.id = t.id + 1 WHERE t.few = 99 ORDER BY t.id DESC LIMIT 2",
                      "SELECT max(id) FROM t WHERE few = 99 AND flag IS NOT NULL",
                      "SELECT (SELECT day FROM t WHERE few = n ORDER BY id DESC LIMIT 1) FROM unnest('{99}'::int[]) n"]:
            reads_at_most(100, sql, query)
        reads_at_most(100, sql, "SELECT day FROM t WHERE few = 7 ORDER BY id DESC LIMIT 1")


@test
def joins_on_lateral_rows_and_exists_under_or_are_linear():
    with analyzed(600, []) as sql:
        sql.query("SET enable_range_pushdown = off")
        for query in ["SELECT * FROM t, unnest(tags) tag WHERE tag * 3 IN (SELECT day FROM t)",
                      "SELECT * FROM t, unnest(tags) tag WHERE NOT EXISTS (SELECT FROM t WHERE day = tag)",
                      "SELECT * FROM t, unnest(t.tags) tag LEFT JOIN t u ON u.day = tag",
                      "SELECT * FROM t LEFT JOIN unnest(tags) tag ON tag IN (SELECT day FROM t)",
                      "SELECT * FROM t u, t, unnest(t.tags) tag WHERE u.day = tag",
                      "SELECT * FROM t, LATERAL (SELECT s FROM unnest(t.tags) tag JOIN t u ON u.day = tag) l",
                      "SELECT * FROM t, LATERAL (SELECT s FROM unnest(t.tags) tag LEFT JOIN t u ON u.day = tag) l",
                      "SELECT * FROM t, LATERAL (SELECT FROM unnest(t.tags) tag WHERE tag IN (SELECT day FROM t)) l",
                      "SELECT * FROM t o WHERE flag OR EXISTS (SELECT FROM t WHERE upper(s) = upper(o.s) || 'x')",
                      "SELECT * FROM t o WHERE flag OR EXISTS (SELECT FROM t JOIN t u USING (day) WHERE -t.id = o.id)",
                      "SELECT * FROM t o WHERE flag OR EXISTS "
                      "(SELECT FROM t WHERE s = o.s AND id IN (SELECT day FROM t))"]:
            text = plan(sql, query)
            work = sum(int(rows) * int(loops) for rows, loops in re.findall(r"rows=(\d+) loops=(\d+)", text))
            assert work + rows_read(text) < 60 * 600, f"{query}\n{text}"


@test
def conditions_reach_partial_indexes_groups_and_unions():
    with analyzed(3000, ["(day)", "(s) WHERE rare > 100", "(flag) WHERE few IN (7, 8, 9) OR rare = 50"]) as sql:
        sql.query("SET enable_range_pushdown = off")
        few = "t WHERE t.id < 4 AND t.few = q.k"
        for query in ["SELECT id FROM t WHERE rare >= 200",
                      "SELECT id FROM t WHERE rare IN (50, 50)",
                      "SELECT day FROM t GROUP BY day HAVING day = 5 AND count(*) > 1",
                      f"SELECT * FROM (SELECT day + 0, day, count(*) FROM t GROUP BY day) q(x, k), {few}",
                      f"SELECT * FROM (SELECT id + 0, id FROM t UNION ALL SELECT few, day FROM t) q(x, k), {few}",
                      "SELECT * FROM t LEFT JOIN (SELECT day, count(*) FROM t GROUP BY 1) q ON q.day = t.id "
                      "ORDER BY t.id LIMIT 5"]:
            reads_at_most(100, sql, query)


@test
def cached_rows_that_do_not_fit_are_read_again():
    with analyzed(4000, []) as sql:
        sql.run("UPDATE t SET s = repeat(s, 400); SET statement_memory = '6MB'")
        equal("12000", sql.query("SELECT sum((SELECT count(s) FROM t WHERE few <> n OR n > 0)) "
                                 "FROM generate_series(1, 3) n").value)
        sql.run("UPDATE t SET few = 99 WHERE id IN (1, 3999, 4000); CREATE INDEX ON t (few, day)")
        both = ("SELECT id, n FROM t, LATERAL (SELECT count(s) AS n FROM t u WHERE u.few <> t.id) u "
                "WHERE few = (SELECT 99) ORDER BY id LIMIT 3")  # the inputs of its Fallback share one cache
        equal([["1", "3001"], ["3999", "4000"], ["4000", "4000"]], [list(row) for row in sql.query(both).rows])
        text = plan(sql, both)
        assert text.startswith("Fallback") and text.count("Materialize") == 2, text


@test
def a_lateral_join_keeps_no_large_side_that_it_cannot_spill():
    with analyzed(4000, []) as sql:
        sql.run("UPDATE t SET s = repeat(s, 400); SET statement_memory = '6MB'")
        equal("4000", sql.query("SELECT count(s) FROM (VALUES ('{9}'::int[])) o(bounds) "
                                "LEFT JOIN (unnest(bounds) bound JOIN t ON few < bound) ON true").value)


@test
def an_estimate_has_a_budget():
    with analyzed(1, []) as sql:
        sql.run("CREATE TABLE doc AS SELECT i, (SELECT jsonb_agg(j) FROM generate_series(1, 40) j) AS body "
                "FROM generate_series(1, 500) i; ANALYZE doc")
        path = "exists($[*] ? (" * 6 + "@ < 0" + "))" * 6  # 40^6 steps for each example
        within(plan(sql, f"SELECT i FROM doc WHERE body @@ '{path}'", "COSTS off"), "Seq Scan")


@test
def a_hash_table_is_built_again_if_its_keys_depend_on_the_outer_row():
    with analyzed(1, []) as sql:
        sql.run("CREATE TABLE big AS SELECT i % 50 AS k FROM generate_series(1, 100) i;"
                "CREATE TABLE small (n int); INSERT INTO small VALUES (0), (1000), (-1000);"
                "CREATE TABLE o (x bigint); INSERT INTO o VALUES (5), (7), (-1); ANALYZE")
        for key in "n + x", "n + (SELECT x)":
            equal([("5", "10"), ("7", "14"), ("-1", None)],
                  sql.query(f"SELECT x, (SELECT sum(k) FROM big JOIN small ON k = {key}) FROM o").rows)


@test
def a_removed_join_returns_when_another_node_drops_the_constraint():
    """The plan reads no range of `u`, so no read can report that its descriptor is out of date."""
    query = "SELECT count(*) FROM t LEFT JOIN u ON u.a = t.a"
    readers = ["EXECUTE q", query, "BEGIN ISOLATION LEVEL SERIALIZABLE; EXECUTE q",
               f"BEGIN; DECLARE c CURSOR FOR {query}; FETCH c"]
    with Cluster() as cluster, cluster[1].connect() as sql, cluster[2].connect() as other:
        sql.run("CREATE TABLE t (a int); CREATE TABLE u (a int); INSERT INTO t VALUES (1)")
        sql.query(f"PREPARE q AS {query}")
        for reader in readers:
            sql.run("DELETE FROM u; ALTER TABLE u ADD CONSTRAINT once UNIQUE (a)")
            equal(sql.query("EXECUTE q").rows, [("1",)])
            assert " on u" not in plan(sql, "EXECUTE q", "COSTS off")
            other.query("ALTER TABLE u DROP CONSTRAINT once")
            other.query("INSERT INTO u VALUES (1), (1)")
            results = [sql.query(statement) for statement in reader.split(";")]
            equal(results[-1].rows, [("2",)])
            sql.query("ROLLBACK")
