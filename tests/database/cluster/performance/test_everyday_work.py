"""Everyday operations do work in proportion to what they need. Work is measured in counts and memory."""
import contextlib
import re
import time

from cairntest.check import equal, fails, test, within
from cairntest.processes import Cluster
from helpers.nodes import metric, peak_mb


@contextlib.contextmanager
def one_node(setup):
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(setup)
        yield cluster[1], sql


def increase(node, counter, action):
    before = metric(node, counter)
    action()
    return metric(node, counter) - before


@test
def parts_of_documents_and_arrays_need_no_memory_for_the_rest():
    with one_node("CREATE TABLE t AS SELECT jsonb_build_object('a', jsonb_agg(i % 10), 'b', '{\"c\": 7}'::jsonb) doc,"
                  "array_agg(i % 10) a, array_agg(i % 10.0) n FROM generate_series(1, 80000) i") as (_, sql):
        sql.query("SET statement_memory = '4MB'")
        fails("53200", lambda: sql.query("SELECT jsonb_strip_nulls(doc) IS NULL FROM t"))
        for condition in ("doc->'b'->>'c' = '7'", "doc #> '{b,c}' = '7'", "doc #>> '{a,-2}' = '9'", "doc ? 'b'",
                          "doc->'a'->>2 = '3'", "doc ?& '{a,b}'", "NOT doc->'a' ?| '{x}'", "doc['b']['c'] = '7'",
                          "doc @> '{\"b\": {\"c\": 7.0}}'", "'{\"b\": {}}' <@ doc", "jsonb_typeof(doc) = 'object'",
                          "jsonb_array_length(doc->'a') = 80000", "jsonb_extract_path_text(doc, 'b', 'c') = '7'",
                          "(a || 11)[80001] = 11", "(11 || a)[80000] = 9", "cardinality(a || a) = 160000",
                          "NOT doc @> jsonb_object('{b,c,d,e,f,g,h}', '{1,2,3,4,5,6,7}')",
                          "(array_append(n, 1.5))[80001] = 1.5"):
            equal("t", sql.query(f"SELECT {condition} FROM t").value, condition)
        fails("53200", lambda: sql.query("DO $$ DECLARE n numeric[]; BEGIN "
                                         "FOR i IN 1..100 LOOP n := n || 1e131071; END LOOP; END $$"))


@test
def escapes_in_json_need_no_tree_unless_they_may_be_invalid():
    setup = r"""CREATE TABLE t AS SELECT ('["\n\u00e9\\ud"' || repeat(',0', 80000) || ']')::json j"""
    with one_node(setup) as (_, sql):
        sql.query("SET statement_memory = '4MB'")
        equal("\né\\ud", sql.query("SELECT j ->> 0 FROM t").value)
        for escape, sqlstate in {r"\u0000": "22P05", r"\\\ud800": "22P02", r"\n\uDC00": "22P02"}.items():
            fails(sqlstate, lambda: sql.query("SELECT $1::json -> 0", f'[1, "{escape}"]'))


@test
def adding_a_constraint_does_not_read_other_tables():
    with one_node("".join(f"CREATE TABLE t{i} AS SELECT 1 AS a, 1 AS b;" for i in range(20))) as (node, sql):
        for action in ("ADD PRIMARY KEY (a)", "ADD UNIQUE (b)", "ADD FOREIGN KEY (b) REFERENCES t0",
                       "ADD CHECK (a > 0)", "ALTER b SET NOT NULL"):
            count = increase(node, "cairn_sql_catalog_descriptors_total", lambda: sql.query(f"ALTER TABLE t0 {action}"))
            assert count < 20, (action, count)
        for sqlstate, row in {"23505": "2, 1", "23503": "2, 9", "23514": "0, 0", "23502": "2, NULL"}.items():
            fails(sqlstate, lambda: sql.query(f"INSERT INTO t0 VALUES ({row})"))


@test
def validating_a_constraint_commits_once_a_second_and_not_once_a_slice():
    with one_node("CREATE TABLE p AS SELECT 1 AS id; ALTER TABLE p ADD PRIMARY KEY (id);"
                  "CREATE TABLE t AS SELECT g AS a, 1 AS b FROM generate_series(1, 40000) g") as (node, sql):
        for action in "ALTER b SET NOT NULL", "ADD CHECK (a > 0)", "ADD FOREIGN KEY (b) REFERENCES p":
            began = time.monotonic()
            commits = increase(node, "cairn_txn_commits_total", lambda: sql.query(f"ALTER TABLE t {action}"))
            assert commits < 12 + 2 * (time.monotonic() - began), (action, commits)
        fails("23514", lambda: sql.query("ALTER TABLE t ADD CHECK (a <> 39999)"))


@test
def a_correlated_min_hashes_its_table_from_the_second_outer_row_on():
    with one_node("CREATE TABLE t (id int PRIMARY KEY, k int, v int);"
                  "INSERT INTO t SELECT i, i / 10, -i FROM generate_series(1, 9000) i") as (_, sql):
        sql.run("ANALYZE t; SET work_mem = '64kB'")
        for column, expected in {"id": lambda k: 10 * k, "v": lambda k: -10 * k - 9}.items():
            for rows, hashed in {1: "never executed", 30: "loops=29"}.items():
                query = f"SELECT (SELECT min({column}) FROM t WHERE k = i) FROM generate_series(870, 869 + {rows}) i"
                equal([expected(870 + i) for i in range(rows)], [int(value) for value, in sql.query(query).rows])
                plan = "\n".join(line for line, in sql.query(f"EXPLAIN ANALYZE {query}").rows)
                within(re.findall("->  Hash .*", plan)[-1], hashed)


WIDE_DESCRIPTORS = f"""
    CREATE DOMAIN positive AS int CHECK (VALUE > 0);
    CREATE TABLE t AS SELECT generate_series(1, 1000) AS n;
    CREATE TABLE log (n int);
    COMMENT ON DOMAIN positive IS '{"x" * 60000}';
    COMMENT ON TABLE log IS '{"x" * 60000}';
    CREATE FUNCTION checked(n int) RETURNS positive LANGUAGE sql IMMUTABLE AS 'SELECT n';
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN INSERT INTO log VALUES (1 / (NEW.n % 2)); RETURN NEW; EXCEPTION WHEN OTHERS THEN RETURN NEW; END';
    CREATE TRIGGER note BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION note()"""


@test
def a_transaction_keeps_no_copy_of_a_descriptor_for_each_row():
    with one_node(WIDE_DESCRIPTORS) as (node, sql), node.connect() as other:
        def check_growth(statement):
            before = peak_mb(node)
            sql.query(statement)
            assert peak_mb(node) - before < 30, (statement, before, peak_mb(node))

        for level in "READ COMMITTED", "SERIALIZABLE":
            sql.run(f"BEGIN ISOLATION LEVEL {level}; CREATE TABLE migration ()")
            check_growth("UPDATE t SET n = n")
            check_growth("ALTER TABLE t ALTER n TYPE positive USING checked(n)")
            equal("500", sql.query("SELECT count(*) FROM log").value)
            sql.query("ROLLBACK")
        # Without DDL, the node's cache is of no use if its entry is newer than the snapshot.
        sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t")
        other.query("INSERT INTO log VALUES (0)")
        check_growth("UPDATE t SET n = n")


@test
def a_reused_descriptor_follows_changes_and_is_validated():
    with one_node("CREATE DOMAIN d AS int; CREATE TABLE t (n int DEFAULT 1);"
                  "CREATE FUNCTION put() RETURNS int LANGUAGE sql AS 'INSERT INTO t DEFAULT VALUES RETURNING n'"
                  ) as (node, sql), node.connect() as other:
        sql.query("""DO $$ BEGIN
            CREATE TABLE migration ();
            ASSERT put() = 1;
            BEGIN
                ALTER TABLE t ALTER n SET DEFAULT 2;
                ASSERT put() = 2;
                RAISE 'undo';
            EXCEPTION WHEN raise_exception THEN ASSERT put() = 1;
            END;
            ALTER TABLE t ALTER n SET DEFAULT 3;
            ASSERT put() = 3;
        END $$""")
        sql.run("BEGIN; DROP TABLE migration; TABLE t; ANALYZE t")
        within(sql.query("EXPLAIN TABLE t").rows[0][0], "rows=3 ")
        sql.query("ROLLBACK")
        sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ; DROP TABLE migration;"
                "SAVEPOINT s; SELECT 0::d; ROLLBACK TO s; INSERT INTO t VALUES (0::d)")
        other.query("DROP DOMAIN d")
        fails("40001", lambda: sql.query("COMMIT"))
