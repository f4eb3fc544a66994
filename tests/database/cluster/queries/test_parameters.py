"""A costly statement is planned with its parameters' values. The SQL script custom_plans checks answers."""
import contextlib
import functools
import re
import struct

from cairntest.check import equal, fails, test, within
from cairntest.pgwire import bind, message
from cairntest.processes import Cluster
from helpers.statements import error_of
from helpers.wire import exchange

ROWS = 6000
# Without its value, this condition cannot use the index. The sequence counts the rows that are read.
OPTIONAL = "nextval('seen') IS NOT NULL AND ({0} IS NULL OR n = {0})"
FIND = "SELECT id FROM t WHERE " + OPTIONAL.format("$1::int")


@functools.cache
def shared_cluster():
    cluster = Cluster().start()
    with cluster[1].connect() as sql:
        sql.run(f"""CREATE SEQUENCE seen CACHE 100000;
            CREATE TABLE t (id int PRIMARY KEY, n int, state text, s text);
            INSERT INTO t SELECT i, i / 3, CASE WHEN i % 1000 < 2 THEN i::text ELSE 'done' END, 'w' || i
                FROM generate_series(1, {ROWS}) i""")
        for index in "by_n ON t (n)", "by_state ON t (state)", "open ON t (s) WHERE id % 10 = 4":
            sql.query(f"CREATE INDEX {index}")
        sql.query("ANALYZE t")
    return cluster


def connect(node=1, **settings):
    return shared_cluster()[node].connect(**settings)


@contextlib.contextmanager
def reading(sql, least, most):
    before = int(sql.query("SELECT nextval('seen')").value)
    yield
    rows = int(sql.query("SELECT nextval('seen')").value) - before - 1
    assert least <= rows <= most, f"{rows} rows were read"


def plan(sql, execution, *parameters):
    return "\n".join(line for line, in sql.query(f"EXPLAIN (COSTS off) {execution}", *parameters).rows)


def plans_used(sql, name):
    query = "SELECT generic_plans, custom_plans FROM pg_prepared_statements WHERE name = $1"
    return tuple(map(int, sql.query(query, name).rows[0]))


def ids(result):
    return sorted(int(row[0]) for row in result.rows)


@test
def every_way_to_pass_a_value_reads_only_the_matching_rows():
    with connect() as sql:
        sql.prepare("find", FIND)
        sql.run(f"""
            CREATE FUNCTION in_sql(int) RETURNS SETOF int LANGUAGE sql AS $$ {FIND} $$;
            CREATE FUNCTION in_loop(x int) RETURNS SETOF int LANGUAGE plpgsql AS $$ DECLARE i int; BEGIN
                FOR i IN SELECT id FROM t WHERE {OPTIONAL.format('x')} LOOP x := NULL; RETURN NEXT i; END LOOP; END $$;
            CREATE FUNCTION dynamic(x int) RETURNS SETOF int LANGUAGE plpgsql AS $$ BEGIN
                RETURN QUERY EXECUTE $q$ {FIND} $q$ USING x; END $$""")

        def cursor(value):
            sql.query(f"DECLARE c CURSOR FOR {FIND}", value)
            return sql.run("FETCH ALL c; CLOSE c")[0]

        ways = [lambda value: sql.query(FIND, value), lambda value: sql.execute("find", value),
                lambda value: sql.query(f"EXECUTE find({value})"), cursor,
                *(functools.partial(sql.query, query) for query in [
                    "SELECT in_sql($1)", "SELECT in_loop($1)", "SELECT dynamic($1)",
                    f"UPDATE t SET s = s WHERE {OPTIONAL.format('$1::int')} RETURNING id",
                    f"DELETE FROM t WHERE {OPTIONAL.format('$1::int')} RETURNING id"])]
        for mode, least, most in ("auto", 3, 6), ("force_generic_plan", ROWS // 2, 2 * ROWS):
            sql.query(f"BEGIN; SET LOCAL plan_cache_mode = {mode}")
            for number, way in enumerate(ways):
                for n in [10 * number + 1, 10 * number + 2][:2 if mode == "auto" else 1]:
                    with reading(sql, least, most):
                        equal([3 * n, 3 * n + 1, 3 * n + 2], ids(way(n)))
            sql.query("ROLLBACK")


@test
def each_execution_gets_the_plan_for_its_own_values():
    with connect() as sql:
        sql.prepare("skewed", "SELECT count(s) FROM t WHERE state = $1")
        sql.prepare("wide", "SELECT count(s) FROM t WHERE n BETWEEN $1 AND $2")
        sql.prepare("partial", "SELECT id FROM t WHERE s = $1 AND id % 10 = $2")
        for _ in range(8):
            for execution, expected, rows in [("skewed('1000')", "Index Cond: (state = $1)", "1"),
                                              ("skewed('done')", "Seq Scan", str(ROWS - 12)),
                                              ("wide(5, 6)", "Index Cond: ((n >= $1)", "6"),
                                              ("wide(0, 9999)", "Seq Scan", str(ROWS)),
                                              ("partial('w4', 4)", "using open", "4"),
                                              ("partial('w400', 0)", "Seq Scan", "400")]:
                within(plan(sql, f"EXECUTE {execution}"), expected)
                equal(rows, sql.query(f"EXECUTE {execution}").value)
        equal((8, 8), plans_used(sql, "skewed"))
        sql.prepare("groups", "SELECT n, max(s) FROM t GROUP BY n ORDER BY n LIMIT $1")
        within(plan(sql, "EXECUTE groups(NULL)"), "Seq Scan")
        within(plan(sql, FIND, 7), "Index Cond: (n = 7)")


@test
def a_cheap_statement_keeps_its_cached_plan():
    with connect() as sql:
        for name, query, values in [("key", "SELECT * FROM t WHERE id = $1", [7]),
                                    ("keys", "SELECT * FROM t WHERE id = ANY ($1)", ["{1,2,3}"]),
                                    ("joined", "SELECT * FROM t JOIN t u ON u.id = t.n WHERE t.n = $1", [7]),
                                    ("page", "SELECT * FROM t WHERE id > $1 ORDER BY id LIMIT $2", [7, 20]),
                                    ("write", "UPDATE t SET s = $1 WHERE id = $2", ["w7", 7])]:
            sql.prepare(name, query)
            sql.execute(name, *values)
            equal((1, 0), plans_used(sql, name), name)


@test
def a_statement_goes_back_to_its_cached_plan_but_not_for_good():
    with connect() as sql:
        sql.prepare("first", "SELECT id FROM t WHERE state LIKE $1 ORDER BY id LIMIT 2")
        for _ in range(12):
            equal([2, 3], ids(sql.execute("first", "%one")))
        equal((7, 5), plans_used(sql, "first"))
        within(plan(sql, "EXECUTE first('%one')"), "$1")
        for _ in range(20):
            equal([3000, 3001], ids(sql.execute("first", "300%")))
        within(plan(sql, "EXECUTE first('300%')"), "using by_state")


@test
def estimates_use_the_present_value_of_a_time_but_answers_do_not():
    with connect() as sql:
        sql.run("CREATE TABLE log (id int PRIMARY KEY, at timestamptz, day date);"
                "INSERT INTO log SELECT i, at, at FROM generate_series(1, 3000) i, "
                "LATERAL (SELECT now() - i * interval '1 day') q(at)")
        sql.query("ANALYZE log")
        for condition, value in [("at > now() - $1::interval", "100 days"), ("at > current_date - $1::int", 2900),
                                 ("day > now() - make_interval(days => $1)", 200)]:
            line = sql.query(f"EXPLAIN ANALYZE SELECT * FROM log WHERE {condition}", value).rows[0][0]
            estimated, actual = map(int, re.findall(r"rows=(\d+)", line))
            assert 0.7 < estimated / actual < 1.4, f"{condition}: {line}"
        sql.query("SET plan_cache_mode = force_generic_plan")
        sql.prepare("future", "SELECT count(*) FROM log WHERE at > now() AND id > $1")
        sql.query("INSERT INTO log VALUES (3001, now())")
        equal("0", sql.execute("future", 0).value)


def fetch(sql, portal, rows=0):
    """The rows, of one column each."""
    sql.send(message(b"E", portal.encode() + b"\0" + struct.pack("!I", rows)) + message(b"S"))
    found = []
    while (reply := sql.receive())[0] != b"Z":
        assert reply[0] != b"E", reply
        found += [reply[1][6:].decode()] if reply[0] == b"D" else []
    return found


@test
def suspended_portals_keep_their_own_values():
    with connect() as sql:
        sql.query("BEGIN")
        sql.prepare("read", "SELECT $2 || id FROM t WHERE $1::int IS NULL OR n = $1 ORDER BY id")
        sql.prepare("run", "EXECUTE read(3, 'c')")
        binds = bind("a", "read", [1, "a"]) + bind("b", "read", [None, "b"]) + bind("c", "run", [])
        exchange(sql, binds + message(b"S"))
        equal([["a3"], ["b1"], ["c9"]], [fetch(sql, portal, 1) for portal in "abc"])
        equal([("d6",), ("d7",), ("d8",)], sql.execute("read", 2, "d").rows)
        sql.query("SET LOCAL enable_sort = off")  # the statement is bound again
        equal([("e12",), ("e13",), ("e14",)], sql.execute("read", 4, "e").rows)
        sql.query("DEALLOCATE ALL")
        equal([["a4", "a5"], ["c10", "c11"]], [fetch(sql, portal) for portal in "ac"])
        equal([f"b{i}" for i in range(2, ROWS + 1)], fetch(sql, "b"))
        sql.query("ROLLBACK")


@test
def values_do_not_show_in_the_statistics():
    with connect() as sql:
        sql.prepare("counted", "SELECT count(*) AS counted FROM t WHERE s LIKE $1")
        for pattern in "secret%", "%secret", None:
            sql.execute("counted", pattern)
        sql.query("EXECUTE counted('secret')")
        equal(0, plans_used(sql, "counted")[0])
        equal([("SELECT count(*) AS counted FROM t WHERE s LIKE $1", "4")],
              sql.query("SELECT query, calls FROM pg_stat_statements WHERE query ~ 'counted|secret' "
                        "AND query !~ 'pg_prepared'").rows)


@test
def privileges_are_checked_even_if_a_value_removes_the_need_for_them():
    with connect() as admin:
        admin.query("CREATE USER guest; CREATE TABLE secret (id int); GRANT SELECT ON t TO guest")
        with connect(user="guest") as sql:
            sql.query("SET plan_cache_mode = force_custom_plan")
            sql.prepare("hidden", "SELECT id FROM t WHERE n = 1 AND ($1 OR id IN (SELECT id FROM secret))")
            sql.prepare("allowed", "SELECT id FROM t WHERE $1::int IS NULL OR n = $1")
            fails("42501", lambda: sql.execute("hidden", True))
            equal([3, 4, 5], ids(sql.execute("allowed", 1)))
            admin.query("REVOKE SELECT ON t FROM guest")
            fails("42501", lambda: sql.execute("allowed", 1))


@test
def a_custom_plan_does_not_read_a_table_that_has_come_to_hide_its_own():
    with connect() as admin:
        admin.query("CREATE USER visitor; CREATE SCHEMA front; GRANT USAGE ON SCHEMA front TO visitor;"
                    "CREATE TABLE shown AS SELECT 1 AS id; GRANT SELECT ON shown TO visitor")
        with connect(user="visitor") as sql:
            sql.query("SET plan_cache_mode = force_custom_plan; SET search_path = front, public")
            sql.prepare("read", "SELECT id FROM shown WHERE id > $1")
            equal([1], ids(sql.execute("read", 0)))
            admin.query("CREATE TABLE front.shown AS SELECT 2 AS id")
            fails("42501", lambda: sql.query("SELECT id FROM shown"))
            if error := error_of(lambda: equal([1], ids(sql.execute("read", 0)))):
                equal("42501", error.sqlstate)


@test
def custom_plans_follow_the_schema_changes_of_another_node():
    with connect(1) as other, connect(2) as sql:
        other.run("CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE moving (id int PRIMARY KEY, n int, m mood);"
                  "INSERT INTO moving VALUES (1, 1, 'sad'), (2, 2, 'sad')")
        other.query("CREATE INDEX moving_n ON moving (n)")
        sql.query("SET plan_cache_mode = force_custom_plan")
        sql.prepare("find", "SELECT * FROM moving WHERE ($1::int IS NULL OR n = $1) AND m = $2")
        equal([1], ids(sql.execute("find", 1, "sad")))
        other.query("DROP INDEX moving_n")
        other.query("INSERT INTO moving VALUES (3, 1, 'sad')")
        equal([1, 3], ids(sql.execute("find", 1, "sad")))
        other.query("ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'")
        equal([2], ids(sql.execute("find", 2, "blue")))
        fails("22P02", lambda: sql.execute("find", 2, "sad"))
        other.run("DROP TABLE moving; CREATE TABLE moving (id int PRIMARY KEY, n int, m mood);"
                  "INSERT INTO moving VALUES (9, 1, 'blue')")
        equal([9], ids(sql.execute("find", 1, "blue")))
        equal(0, plans_used(sql, "find")[0])
        other.query("ALTER TABLE moving ADD COLUMN more int")
        fails("0A000", lambda: sql.execute("find", 1, "blue"))
