"""A rewrite does bounded work where its estimate is wrong. Work is counted in rows, by EXPLAIN ANALYZE."""
import contextlib
import re

from cairntest.check import equal, test
from cairntest.processes import Cluster

SALES = 12000


@contextlib.contextmanager
def shop():
    with Cluster(1) as cluster, cluster.nodes[0].connect() as sql:
        sql.run("CREATE TABLE sale (id int PRIMARY KEY, customer int, region int);"
                f"INSERT INTO sale SELECT i, i % 400, i % 20 FROM generate_series(1, {SALES}) i;"
                "CREATE TABLE customer (id int PRIMARY KEY, region bigint);"
                "INSERT INTO customer SELECT i, i % 20 FROM generate_series(0, 499) i")
        sql.query("ANALYZE")
        yield sql


def explain(sql, query):
    return "\n".join(line for line, in sql.query(f"EXPLAIN (ANALYZE, COSTS off, TIMING off) {query}").rows)


def answer(sql, query):
    return " ".join("|".join(row) for row in sql.query(query).rows)


def expect(sql, query, rows, **most):
    """Checks the answer, and the rows that the gateway's operators with each word in their name yield or drop."""
    equal(answer(sql, query), rows)
    plan = explain(sql, query)
    for word, limit in most.items():
        operators = [text for text in plan.split("->") if word in text.splitlines()[0]]
        total = 0
        for text in operators:
            loops = sum(map(int, re.findall(r"loops=(\d+)", text)))
            total += loops * sum(map(int, re.findall(r"(?:rows=|Removed by Filter: )(\d+)", text)))
        assert operators and total <= limit, f"{word}: {total} rows\n{plan}"
    return plan


@test
def a_join_with_a_sorted_view_stops_at_its_limit():
    with shop() as sql:
        sql.query("CREATE VIEW newest AS SELECT * FROM sale ORDER BY id DESC")
        for join in "JOIN", "LEFT JOIN":
            query = f"SELECT s.id FROM newest s {join} customer c USING (region) LIMIT 2 OFFSET 24"
            assert "Join (actual" in expect(sql, query, "12000 11999", Join=1000)


@test
def a_correlated_extreme_reads_its_table_a_few_times_at_most():
    with shop() as sql:
        query = "SELECT sum((SELECT min(id) FROM sale WHERE customer = c.id)) FROM customer c WHERE "
        plan = expect(sql, query + "id >= 390", "3945", sale=3 * SALES)
        assert "Hash (actual" in plan, plan
        expect(sql, query + "id IN (1, 2)", "3", sale=100)


@test
def a_hash_key_that_fails_leaves_the_other_keys_in_use():
    with shop() as sql:
        expect(sql, "SELECT sum((SELECT count(*) FROM sale WHERE customer = c.id AND 1 / customer = c.id)) "
               "FROM customer c WHERE id BETWEEN 1 AND 20", "30", Hash=3 * SALES)


@test
def lookups_compute_no_group_twice():
    with shop() as sql:
        sql.run("CREATE TABLE item (customer int, id int, PRIMARY KEY (customer, id));"
                "INSERT INTO item SELECT customer, id FROM sale")
        sql.query("ANALYZE item")
        query = ("SELECT sum(n) FROM sale s JOIN (SELECT customer, count(*) AS n FROM item GROUP BY 1) g "
                 "ON g.customer = {} WHERE s.id % 1 = 0")
        expect(sql, query.format("s.customer"), "360000", item=0)  # all groups, at the range
        expect(sql, query.format("s.region"), "360000", item=600)


@test
def lookups_of_groups_stop_when_the_first_rows_are_enough():
    with shop() as sql:
        sql.run("CREATE TABLE item (customer int, id int, PRIMARY KEY (customer, id));"
                "INSERT INTO item SELECT id / 2, id FROM sale;"
                "CREATE VIEW total AS SELECT customer, count(*) AS n FROM item GROUP BY 1")
        sql.query("ANALYZE item")
        join = "JOIN total t ON t.customer = s.customer + 1 WHERE s.id % 1 = 0"
        expect(sql, f"SELECT n FROM sale s {join} LIMIT 1 OFFSET 99", "2", Gather=SALES // 2 + 1024)
        expect(sql, f"SELECT s.id FROM (SELECT * FROM sale ORDER BY -id) s {join} LIMIT 1", "12000", Prefix=10)
        sql.run(f"BEGIN; DECLARE c CURSOR FOR SELECT n FROM sale s {join} AND 1 / (s.id - {SALES}) < 1")
        equal(answer(sql, "FETCH 1 FROM c"), "2")


@test
def a_page_is_not_abandoned_for_a_plan_with_more_lookups():
    with shop() as sql:
        sql.run("CREATE INDEX ON sale (region, id); CREATE INDEX ON sale (customer)")
        sql.query("ANALYZE")
        lateral = "LATERAL (SELECT region FROM sale WHERE customer = s.customer ORDER BY id DESC LIMIT 1) o ON true"
        for joined in lateral, "sale other ON other.customer = s.id":
            query = f"SELECT s.id FROM sale s LEFT JOIN {joined} WHERE s.region = 0 ORDER BY 1 DESC LIMIT 1 OFFSET 29"
            expect(sql, query, "11420", Join=60)
        expect(sql, f"SELECT s.customer FROM sale s LEFT JOIN {lateral} WHERE s.region + 0 < 5 "
               "ORDER BY s.customer DESC LIMIT 1 OFFSET 299", "360", Join=400)


@test
def a_broadcast_is_not_sent_to_many_spans_that_are_smaller():
    with shop() as sql:
        spans = " OR ".join(f"s.id BETWEEN {i + 1} AND {i + 200}" for i in range(0, SALES, 400))
        query = f"SELECT count(*) FROM sale s JOIN customer c ON c.id + 0 = s.customer WHERE ({spans})"
        assert "Broadcast (actual" in expect(sql, query, "6000")
        expect(sql, query + " AND c.id < 10", "270", Join=0)


@test
def filters_stay_at_the_ranges():
    with shop() as sql:
        expect(sql, "SELECT count(*) FROM sale WHERE region = 3 "
               "AND customer NOT IN (SELECT region FROM customer WHERE id < 9)", "570", sale=0, Join=0)
        expect(sql, "SELECT count(*) FROM sale WHERE region = ANY ('{3}'::bigint[])", "600", sale=0)
        too_wide = ", ".join("s.id" + " + 0" * 12 for _ in range(90))
        plan = expect(sql, f"SELECT min(least({too_wide})) FROM sale s JOIN customer c ON c.id + 0 = customer "
                      "WHERE s.region = 3 AND c.id < 9", "3", sale=0)
        assert "Broadcast (actual" in plan, plan


@test
def a_pushed_down_subquery_runs_only_if_a_row_needs_it():
    with shop() as sql:
        costly = "(SELECT count(DISTINCT id) FROM customer)"
        expect(sql, f"SELECT count(*) FROM sale WHERE region >= 0 OR id = {costly}", "12000", sale=0, customer=0)
        expect(sql, f"SELECT count(*) FROM sale WHERE region >= (SELECT 0) OR id = {costly}",
               "12000", sale=0, customer=0)
        expect(sql, f"SELECT count(*) FROM sale WHERE id < 11000 OR id = 23 * {costly}",
               "11000", sale=0, customer=500)
        expect(sql, f"SELECT id FROM sale WHERE -id = -1 OR (-id < -11000 AND -id = -23 * {costly})",
               "1 11500", sale=0)


@test
def a_correlated_join_hashes_its_small_side_if_the_large_one_does_not_fit():
    with shop() as sql:
        sql.query("CREATE TABLE post AS SELECT id, id % 2 * id AS tag, repeat('x', 1000) AS title FROM sale")
        sql.query("ANALYZE post")
        joins = [f"sum(length(title) + t), count(*) FROM unnest(ARRAY[c.id, 3, NULL]) t "
                 f"{kind} JOIN post p ON tag = t AND p.id > 2 * t - 3" for kind in ("", "LEFT", "RIGHT", "FULL")]
        joins += [f"sum(t), count(*) FROM unnest(ARRAY[c.id, 3, 4]) t "
                  f"WHERE {kind} (SELECT FROM post WHERE tag = t AND title > t::text)"
                  for kind in ("EXISTS", "NOT EXISTS")]
        queries = [f"SELECT * FROM customer c, LATERAL (SELECT {join}) j WHERE c.id < 2 ORDER BY 1" for join in joins]
        in_memory = [answer(sql, query) for query in queries]
        equal(in_memory[0], "0|0|6000000|6000 1|1|1001|1")
        sql.query("SET statement_memory = '5MB'")
        equal([answer(sql, query) for query in queries], in_memory)


@test
def lookups_in_every_arm_of_a_union_fit_in_memory():
    with shop() as sql:
        arms = " UNION ".join(f"SELECT id, {arm} FROM sale" for arm in range(4))
        query = f"SELECT count(*), sum(n) FROM sale s LEFT JOIN ({arms}) u (k, n) ON k = s.customer WHERE s.id % 2 = 1"
        assert "Lookup or Scan" in explain(sql, query)
        sql.query("SET statement_memory = '6MB'")
        equal(answer(sql, query), "24000|36000")
