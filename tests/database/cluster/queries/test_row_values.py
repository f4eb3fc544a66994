"""Rows as values, statement triggers and user-defined aggregates: their limits."""
import struct

from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.statements import sqlstate_of

SCHEMA = """CREATE TABLE t (a int, x text, words tsvector); INSERT INTO t VALUES (1, 'one');
    CREATE FUNCTION pair(OUT x int, OUT y int) LANGUAGE sql AS 'SELECT 1, 2';
    CREATE FUNCTION one() RETURNS t LANGUAGE sql AS 'TABLE t';
    CREATE FUNCTION plus(int, int) RETURNS int LANGUAGE sql STRICT AS 'SELECT $1 + $2';
    CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'"""


@test
def text_never_poses_as_a_row():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(SCHEMA)
        equal("(1,one,)", sql.query("SELECT t FROM t").value)
        for statement in [
                "SELECT t FROM t ORDER BY 1", "SELECT DISTINCT t FROM t", "SELECT pair() GROUP BY 1",
                "SELECT DISTINCT ON (1) t FROM t", "SELECT (SELECT pair())", "SELECT * FROM (SELECT t FROM t) s",
                "SELECT pair() UNION SELECT pair()", "SELECT length(pair())", "SELECT t < t FROM t",
                "SELECT json_each('{}'), generate_series(1, 2)", "SELECT generate_series(1, 2), json_each('{}')",
                "CREATE VIEW v AS SELECT pair()", "CREATE VIEW v AS SELECT (one()).*",
                "CREATE TABLE u AS SELECT t FROM t", "INSERT INTO t (x) SELECT pair()",
                "COPY (SELECT pair()) TO STDOUT (FORMAT binary)", "ALTER TABLE t ADD CHECK (t IS NOT NULL)",
                "ALTER TABLE t ALTER a SET DEFAULT (pair()).y",
                "DO 'DECLARE r record; BEGIN SELECT pair() INTO r; END'",
                "DO $$BEGIN EXECUTE 'SELECT to_json($1)' USING pair(); END$$"]:
            equal("0A000", sqlstate_of(sql.run, statement), statement)
        sql.prepare("row", "SELECT pair()")
        binary = pgwire.message(b"B", b"\0row\0" + struct.pack("!4H", 0, 0, 1, 1))
        sql.send(binary + pgwire.message(b"S"))
        equal("0A000", sqlstate_of(sql._answers, None))


@test
def gist_is_an_inverted_index_and_only_for_a_tsvector():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(SCHEMA)
        sql.run("CREATE INDEX i ON t USING gist (words)")
        equal(['substituting access method "gin" for "gist"'], [notice["M"] for notice in sql.notices])
        equal("CREATE INDEX i ON public.t USING gin (words)", sql.query("SELECT pg_get_indexdef('i'::regclass)").value)
        for columns in "a", "words, a", "x gist_trgm_ops":
            equal("0A000", sqlstate_of(sql.run, f"CREATE INDEX ON t USING gist ({columns})"), columns)


@test
def an_aggregate_follows_a_function_that_another_node_replaces():
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin, cluster[2].connect() as user:
        admin.run(f"{SCHEMA}; CREATE AGGREGATE total(int) (SFUNC = plus, STYPE = int, INITCOND = 10)")
        user.prepare("total", "SELECT total(a) FROM t")
        equal("11", user.execute("total").value)
        admin.run("CREATE OR REPLACE FUNCTION plus(int, int) RETURNS int LANGUAGE sql AS 'SELECT $1 - $2'")
        equal("9", user.execute("total").value)
        for arguments, more in ("*", ""), ("int, int", ""), ("int[]", ""), ("int", ", COMBINEFUNC = plus"):
            statement = f"CREATE AGGREGATE g({arguments}) (SFUNC = plus, STYPE = int{more})"
            equal("0A000", sqlstate_of(admin.run, statement), statement)


@test
def the_where_clause_of_copy_refuses_a_whole_row():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(SCHEMA)
        for condition in "t IS NULL", "t::text <> ''", "to_jsonb(t) ? 'a'", "(SELECT to_jsonb(t)) ? 'a'":
            equal("0A000", sqlstate_of(sql.run, f"COPY t FROM STDIN WHERE {condition}"), condition)
