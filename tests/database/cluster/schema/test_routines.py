"""Procedures and functions that return rows, beyond the scripts in tests/database/sql/scripts/functions."""
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, temporary_directory

TABLE = "CREATE TABLE t (id int PRIMARY KEY)"
ROUTINES = [
    "CREATE FUNCTION all_rows() RETURNS SETOF t STABLE LANGUAGE sql AS 'TABLE t'",
    "CREATE FUNCTION first_row() RETURNS t LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
    "CREATE FUNCTION twice(int, OUT n int) LANGUAGE sql AS 'SELECT 2 * $1'",
    "CREATE FUNCTION shown(anyelement) RETURNS text LANGUAGE sql AS 'SELECT $1::text'",
    "CREATE PROCEDURE put(n int) LANGUAGE sql AS 'INSERT INTO t VALUES (n)'",
    "CREATE PROCEDURE add(OUT total int, a int, b int) LANGUAGE sql AS 'SELECT a + b'",
    "CREATE FUNCTION put_one() RETURNS void LANGUAGE plpgsql AS 'BEGIN CALL put(1); END'",
]


@test
def routines_follow_changes_on_another_node_and_survive_a_restore():
    backups = temporary_directory()
    with Cluster(nodes=2) as cluster, cluster[1].connect() as session, cluster[2].connect() as other:
        session.run("; ".join([TABLE, *ROUTINES]))
        session.prepare("put", "CALL put($1)")
        called = session.execute("put", "1")
        equal(("CALL", []), (called.tag, called.rows))
        equal("5", session.query("CALL add($1, $2, 3)", None, "2").value)
        equal([("1",)], session.query("SELECT * FROM all_rows()").rows)
        other.run("ALTER TABLE t ADD a int DEFAULT 7")
        equal([("1", "7")], session.query("SELECT * FROM all_rows()").rows)
        other.run("ALTER TABLE t ADD b int DEFAULT 8")
        equal([(None, None, None)], session.query("SELECT * FROM first_row()").rows)
        other.run("CREATE OR REPLACE PROCEDURE put(n int) LANGUAGE sql AS 'INSERT INTO t VALUES (-n)'")
        session.execute("put", "2")
        equal(0, cluster.cairn("backup", f"--to={backups}")[0])
    with Cluster(nodes=1) as cluster:
        equal(0, cluster.cairn("restore", f"--from={backups}")[0])
        with cluster[1].connect() as session:
            session.run("CALL put(twice(2))")
            equal("{-4,-2,1}", session.query("SELECT shown(array_agg(id ORDER BY id)) FROM all_rows()").value)
            fails("2BP01", lambda: session.run("DROP TABLE t"))


@test
def the_rows_of_each_call_count_against_memory_and_the_rest_is_refused():
    with Cluster(nodes=1, flags=["--sql-memory=16M"]) as cluster, cluster[1].connect() as session:
        session.run("""CREATE FUNCTION looped(n int) RETURNS SETOF text LANGUAGE plpgsql
                AS $$ BEGIN FOR i IN 1..n LOOP RETURN NEXT repeat('x', 100000); END LOOP; END $$;
            CREATE FUNCTION queried(n int) RETURNS SETOF text STABLE LANGUAGE sql
                AS $$ SELECT repeat('x', 100000) FROM generate_series(1, n) $$""")
        for name in ("looped", "queried"):
            fails("53200", lambda: session.run(f"SELECT count(*) FROM {name}(300)"))
            for rows in (f"generate_series(1, 150) g, {name}(2 + 0 * g)",
                         f"(SELECT {name}(2) FROM generate_series(1, 150)) q"):
                equal("300", session.query(f"SELECT count(*) FROM {rows}").value)
        session.run("; ".join([TABLE, *ROUTINES]))
        for statement in ["SELECT DISTINCT all_rows()", "SELECT (SELECT first_row())",
                          "CREATE FUNCTION f() RETURNS SETOF record LANGUAGE sql AS 'SELECT 1'",
                          "CREATE FUNCTION f(OUT r t) LANGUAGE sql AS 'TABLE t'",
                          "CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'"]:
            fails("0A000", lambda: session.run(statement))


@test
def routines_are_not_confused_with_the_special_forms_of_from():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"{TABLE}; {ROUTINES[0]}")
        fails("42883", lambda: session.run("CALL pg_show_all_settings()"))
        fails("42704", lambda: session.run("CALL json_populate_record(NULL::t, '{}')"))
        fails("0A000", lambda: session.run("SELECT * FROM CAST(all_rows() AS text)"))
        session.run("CREATE FUNCTION unnest(a int, b int) RETURNS SETOF int LANGUAGE sql AS 'SELECT a + b'")
        equal("3", session.query("SELECT * FROM public.unnest(1, 2)").value)


@test
def a_volatile_set_is_computed_after_the_sort_and_only_up_to_the_limit():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run(f"""{TABLE}; INSERT INTO t SELECT generate_series(1, 5);
            CREATE FUNCTION take(n int) RETURNS SETOF int LANGUAGE sql AS 'DELETE FROM t WHERE id = n RETURNING id'""")
        equal("1", session.query("SELECT take(id) FROM t ORDER BY id LIMIT 1").value)
        equal("5", session.query("SELECT take(id) FROM t ORDER BY -id LIMIT 1").value)
        equal("2", session.query("SELECT take(id - 1) FROM t ORDER BY id + 0 LIMIT 1").value)
        equal("{3,4}", session.query("SELECT array_agg(id ORDER BY id) FROM t").value)
