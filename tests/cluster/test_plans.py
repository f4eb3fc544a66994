"""Estimates, the work that a LIMIT spares, and writes through the arms of an OR. tests/sql/plans.py checks answers."""
import contextlib
import re
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster, until


@contextlib.contextmanager
def analyzed(rows, indexes, flags=()):
    with Cluster(nodes=1, flags=flags) as cluster, cluster[1].connect() as sql:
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
def examples_need_feature_level_4():
    with analyzed(1500, ["USING gin (tags)"], ["--max-feature-level=3"]) as sql:
        within(plan(sql, "SELECT * FROM t WHERE tags @> '{-1}'"), "Inverted Index Scan")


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
    for flags in [], ["--max-feature-level=1"]:
        with Cluster(nodes=1, flags=flags) as cluster, cluster[1].connect() as sql, cluster[1].connect() as rival, \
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
                    assert found == expected, f"{flags} {isolation}, {change}: {found}"
