"""EXPLAIN's output for tools: FORMAT JSON, and EXPLAIN EXECUTE."""
import json

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster

SCHEMA = """CREATE TABLE shelf (id int PRIMARY KEY, label text); CREATE TABLE book (shelf int, "ti""tle" text);
            INSERT INTO shelf VALUES (1, 'a'), (2, 'b'); INSERT INTO book VALUES (1, 'x'), (1, 'y'), (3, 'z')"""
QUERIES = ["SELECT 1", "SELECT * FROM shelf ORDER BY label LIMIT 1", "UPDATE shelf SET label = 'q: \"' WHERE id = 9",
           """SELECT label, count(*) FROM shelf LEFT JOIN book ON shelf = id AND "ti""tle" <> E'\\n' GROUP BY 1""",
           "SELECT id FROM shelf EXCEPT ALL SELECT shelf FROM book UNION ALL SELECT * FROM generate_series(1, 2)",
           "SELECT (SELECT max(shelf) FROM book WHERE shelf < id), rank() OVER (ORDER BY label) FROM shelf",
           "WITH RECURSIVE up (n) AS (SELECT 1 UNION SELECT n + 1 FROM up WHERE n < 3) SELECT * FROM up, up b"]


def nodes(plan, depth=0):
    yield depth, plan
    for child in plan.get("Plans", []):
        yield from nodes(child, depth + 1)


@test
def json_has_the_tree_of_the_text_format():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query(SCHEMA)
        for query in QUERIES:
            for options in ("COSTS off", "VERBOSE", "ANALYZE"):
                result = sql.query(f"EXPLAIN (FORMAT JSON, {options}) {query}")
                equal((["QUERY PLAN"], [114]), (result.columns, result.oids))
                document, = json.loads(result.value)
                lines = [line for line, in sql.query(f"EXPLAIN ({options}) {query}").rows]
                equal([0] + [(line.index("->") + 4) // 6 for line in lines if line.lstrip().startswith("->")],
                      [depth for depth, _ in nodes(document["Plan"])], query)
                equal([options == "ANALYZE", options != "COSTS off"],
                      ["Execution Time" in document, "Total Cost" in document["Plan"]])
        plan = json.loads(sql.query("""EXPLAIN (FORMAT JSON, COSTS off, ANALYZE, TIMING off) SELECT label
            FROM shelf s WHERE id < 3 AND label > 'a' ORDER BY label DESC""").value)[0]["Plan"]
        equal(("Sort", ["label DESC"]), (plan["Node Type"], plan["Sort Key"]))
        scan = list(nodes(plan))[-1][1]
        equal(["Index Scan", "shelf_pkey", "shelf", "s", "(id < 3)"],
              [scan[name] for name in ("Node Type", "Index Name", "Relation Name", "Alias", "Index Cond")])
        equal(1, plan["Actual Rows"])
        sql.query("INSERT INTO book SELECT generate_series(1, 3000); ANALYZE book")
        plan = json.loads(sql.query("EXPLAIN (FORMAT JSON, ANALYZE) SELECT count(*) FROM book").value)[0]["Plan"]
        equal([("Aggregate", 1), ("Gather from Ranges", 1), ("Aggregate", None), ("Seq Scan", None)],
              [(node["Node Type"], node.get("Actual Loops")) for _, node in nodes(plan)])


@test
def explain_execute_runs_the_statement_only_with_analyze():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query(SCHEMA)
        sql.query("PREPARE clear(int) AS DELETE FROM shelf WHERE id = $1")
        result = sql.query("EXPLAIN EXECUTE clear(1)")
        within(str(result.rows), "Index Cond: (id = $1)")
        equal(("EXPLAIN", "2"), (result.tag, sql.query("SELECT count(*) FROM shelf").value))
        sql.prepare("explained", "EXPLAIN (ANALYZE, FORMAT JSON) EXECUTE clear(1 + 1)")
        equal("Delete", json.loads(sql.execute("explained").value)[0]["Plan"]["Operation"])
        equal("1", sql.query("SELECT id FROM shelf").value)
        for statement, sqlstate in [("EXPLAIN EXECUTE clear", "42601"), ("EXPLAIN EXECUTE unknown", "26000"),
                                    ("BEGIN READ ONLY; EXPLAIN ANALYZE EXECUTE clear(1)", "25006")]:
            fails(sqlstate, lambda: sql.query(statement))
