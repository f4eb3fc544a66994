"""Requests at the limits that the manual documents, and statements that are large in other ways.

A case gets a connection to a new node and asserts its results. test_stalls.py watches the event loop meanwhile.
"""
import contextlib

from cairntest import grpc_pipeline, pgwire
from cairntest.check import equal, fails
from cairntest.etcd_tools import Http, b64, etcdctl
from cairntest.grpc_pipeline import field
from cairntest.processes import raise_open_files, until

MIB = 2**20
CASES = []


def case(function):
    function.cpu_ms_max = 150  # the aim is 100; page faults make it vary
    CASES.append(function)
    return function


def known_to_take(cpu_ms_max):
    """For the exceptions that performance.md lists."""
    def mark(function):
        function.cpu_ms_max = cpu_ms_max
        return function
    return mark


def many(pattern, count, separator=", "):
    return separator.join(pattern.format(i=i, j=i + 1) for i in range(count))


def fill(sql, rows, value="g"):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v int)")
    for first in range(1, rows + 1, 200_000):
        sql.query(f"INSERT INTO t SELECT g, {value} FROM generate_series({first}, {min(rows, first + 199_999)}) g")


def join_of_64(conditions_per_pair):
    conditions = (f"t{i}.id + {k} = t{j}.id + {k}"
                  for i in range(64) for j in range(i) for k in range(conditions_per_pair))
    return f"SELECT count(*) FROM {many('t t{i}', 64)} WHERE {' AND '.join(conditions)}"


def gives(sql, expected, text, *parameters):
    equal(str(expected), sql.query(text, *parameters).value, text[:60])


# ---- configuration.md, Limits ------------------------------------------------------------------------

@case
def writes_of_1_gib_in_small_rows(sql):
    fill(sql, 0)
    fails("54000", lambda: sql.query("INSERT INTO t SELECT g, g FROM generate_series(1, 8000000) g"))
    sql.query("INSERT INTO t SELECT g, g FROM generate_series(1, 6800000) g")
    gives(sql, 6_800_000, "SELECT count(*) FROM t")


@known_to_take(400)
@case
def rows_of_16_mib(sql):
    size = 16 * MIB - 100
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v text, n int)")
    sql.query("INSERT INTO t VALUES (0, $1, 0)", "x" * size)
    sql.query(f"INSERT INTO t SELECT g, repeat('x', {size}), 0 FROM generate_series(1, 3) g")
    sql.query("UPDATE t SET n = 1 WHERE id < 3")
    gives(sql, 4 * size, "SELECT sum(length(v)) FROM t")
    equal([size] * 4, [len(row[0]) for row in sql.query("SELECT v FROM t").rows])


@case
def keys_of_16_kib(sql):
    sql.query("CREATE TABLE t (k text PRIMARY KEY)")
    sql.query("INSERT INTO t SELECT repeat('k', 16300) || g FROM generate_series(1, 3000) g")
    gives(sql, 3000, "SELECT count(*) FROM t a JOIN t b USING (k)")


@case
def a_statement_of_64_mib_in_one_literal(sql):
    gives(sql, 64 * MIB - 100, f"SELECT length('{'x' * (64 * MIB - 100)}')")


@case
def a_statement_of_64_mib_in_one_comment(sql):
    gives(sql, 1, f"SELECT /* {'x' * (64 * MIB - 100)} */ 1")


@case
def a_parameter_of_64_mib(sql):
    gives(sql, 32 * MIB - 100, "SELECT length($1::text)", "é" * (32 * MIB - 100))


@case
def a_script_of_many_statements(sql):
    equal(100_000, len(sql.run("SELECT 1;" * 100_000)))


@case
def a_table_of_1600_columns(sql):
    sql.query(f"CREATE TABLE t ({many('c{i} int DEFAULT {i}', 1600)}, PRIMARY KEY (c0))")
    sql.query("INSERT INTO t (c0) SELECT generate_series(1, 2000)")
    sql.query(f"CREATE INDEX ON t ({many('c{j}', 32)})")
    sql.query(f"UPDATE t SET {many('c{j} = c{j} + 1', 1599)}")
    sql.query("ANALYZE t")
    equal(1600, len(sql.query(f"SELECT DISTINCT * FROM t ORDER BY {many('c{i}', 1600)} LIMIT 1").rows[0]))
    gives(sql, 2000, "SELECT count(*) FROM t a NATURAL JOIN t b")


@case
def parameters_65535(sql):
    fill(sql, 1000)
    gives(sql, 1000, f"SELECT count(*) FROM t WHERE id IN ({many('${j}', 65_535)})", *map(str, range(65_535)))
    sql.query(f"INSERT INTO t (id) VALUES {many('(${j})', 65_535)}", *map(str, range(2000, 67_535)))


@case
def aggregates_4096(sql):
    fill(sql, 1000)
    gives(sql, 1000 * 4096, f"SELECT array_length(ARRAY[{many('sum(v + {i})', 4095)}], 1) * 1000 + count(*) FROM t")


@case
def windows_4096(sql):
    fill(sql, 100)
    gives(sql, 4096, f"SELECT array_length(ARRAY[{many('sum(v + {i}) OVER (ORDER BY id)', 4096)}], 1) FROM t LIMIT 1")
    equal(100, len(sql.query(f"SELECT ARRAY[{many('sum(v) OVER (ORDER BY id + {i})', 40)}] FROM t").rows))


@case
def with_queries_4096(sql):
    gives(sql, 4096, f"WITH {many('w{i} AS (SELECT {i} x)', 4096)} "
                     f"SELECT array_length(ARRAY[{many('(TABLE w{i})', 4096)}], 1)")


@case
def a_join_of_64_tables(sql):
    fill(sql, 0)
    gives(sql, 0, join_of_64(4))


@case
def a_join_of_64_wide_tables(sql):
    sql.query(f"CREATE TABLE t ({many('c{i} int', 1600)}, PRIMARY KEY (c0))")
    gives(sql, 0, f"SELECT count(*) FROM t {many('JOIN t t{i} USING (c0)', 63, ' ')}")


@case
def expressions_128_deep_and_views_16_deep(sql):
    sql.query(f"CREATE VIEW v0 AS SELECT {'abs(' * 120}1{')' * 120} x")
    for depth in range(1, 7):
        sql.query(f"CREATE VIEW v{depth} AS SELECT a.x FROM v{depth - 1} a, v{depth - 1} b")
    for depth in range(7, 16):
        sql.query(f"CREATE VIEW v{depth} AS TABLE v{depth - 1}")
    gives(sql, 1, "TABLE v15")


@case
def an_array_of_6_dimensions(sql):
    literal = "1"
    for _ in range(6):
        literal = "{" + ",".join([literal] * 10) + "}"
    gives(sql, 10**6, "SELECT count(*) FROM unnest($1::int[]::text::int[])", literal)


@case
def prepared_statements_and_cursors_4000(sql):
    sql.run(many("PREPARE p{i} AS SELECT {i}", 4000, ";"))
    sql.run("BEGIN;" + many("DECLARE c{i} CURSOR FOR SELECT {i}", 3999, ";"))
    gives(sql, 3998, "FETCH c3998")
    sql.run("COMMIT; DEALLOCATE ALL")


@case
def settings_and_advisory_locks_1000(sql):
    sql.run("BEGIN;" + many("SET my.s{i} = {i}", 1000, ";") + "; COMMIT")
    gives(sql, 1000, "SELECT count(*) FROM generate_series(1, 1000) g WHERE pg_try_advisory_lock(g)")
    sql.query("SELECT pg_advisory_unlock_all()")


@case
def hash_shards_64(sql):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v int) WITH (hash_shards = 64)")
    sql.query("INSERT INTO t SELECT g, g FROM generate_series(1, 100000) g")
    gives(sql, 50_001, "SELECT id FROM t ORDER BY id OFFSET 50000 LIMIT 1")


@case
def sessions_500(sql):
    with contextlib.ExitStack() as stack:
        for _ in range(480):  # some are reserved
            stack.enter_context(pgwire.Connection(sql.port, connect_timeout_s=60))
        gives(sql, 482, "SELECT count(*) FROM pg_stat_activity")


# ---- transactions.md, Lock limits --------------------------------------------------------------------

@case
def row_locks_100000(sql):
    fill(sql, 120_000)
    for level in ("READ COMMITTED", "SERIALIZABLE"):
        sql.query(f"BEGIN ISOLATION LEVEL {level}")
        gives(sql, 120_000, "SELECT count(*) FROM (SELECT FROM t FOR UPDATE) s")
        sql.run("UPDATE t SET v = 0 WHERE id = 1; COMMIT")


@case
def unique_values_and_parent_keys(sql):
    fill(sql, 110_000)
    sql.query("CREATE TABLE child (id int PRIMARY KEY, name int UNIQUE, parent int REFERENCES t)")
    sql.query("INSERT INTO child SELECT g, g, 1 FROM generate_series(1, 12000) g")
    equal(109_999, sql.query("DELETE FROM t WHERE id > 1").count)


# ---- etcd.md, Limits ---------------------------------------------------------------------------------

def put_all(http, keys, value=""):
    for first in range(0, len(keys), 128):
        puts = [{"request_put": {"key": b64(key), "value": b64(value)}} for key in keys[first:first + 128]]
        equal(True, http.call("kv/txn", success=puts).get("succeeded"))


def put_largest_values(port, count):
    for key in range(count):
        etcdctl([port], "put", f"k{key}", stdin="x" * (3 * MIB // 2 - 1000))


@known_to_take(400)
@case
def etcd_requests_of_1_5_mib_and_a_response_of_48_mib(sql):
    put_largest_values(sql.port, 31)
    equal(2 * 31, etcdctl([sql.port], "get", "--prefix", "k").count("\n"))


@case
def rest_requests_of_2_mib_and_a_response_of_32_mib(sql):
    http = Http(sql.port)
    put_largest_values(sql.port, 20)
    put_all(http, ["k20"], "x" * (3 * MIB // 2 - 1000))
    equal(21, len(http.call("kv/range", key=b64("k"), range_end=b64("l"))["kvs"]))


@case
def a_rest_response_of_150000_keys(sql):
    http = Http(sql.port)
    put_all(http, [f"k{key}" for key in range(150_000)])
    equal(150_000, len(http.call("kv/range", key=b64("k"), range_end=b64("l"))["kvs"]))


@known_to_take(300)
@case
def etcd_revision_of_262144_keys(sql):
    http = Http(sql.port)
    put_all(http, [f"k{key:031}" for key in range(262_000)])
    equal("262000", http.call("kv/deleterange", key=b64("k"), range_end=b64("l"))["deleted"])


WATCH = "Watch/Watch"


def watch_request(key):
    return field(1, field(1, key))


def grant_all_leases(port):
    """test_stalls.py restarts the node afterwards."""
    with grpc_pipeline.Connection(port) as grpc:
        for first in range(1, 500_001, 4000):
            for lease in range(first, first + 4000):
                grpc.call("Lease/LeaseGrant", field(1, 86_400) + field(2, lease))
            equal(4000, len(grpc.receive(4000)))
        grpc.call("Lease/LeaseLeases", b"")
        assert grpc.receive(1)[0].endswith(field(2, field(1, 500_000)))
    equal("cairn: more than 500000 leases", Http(port).call("lease/grant", TTL=60)["message"])


@known_to_take(800)
@case
def etcd_watchers_of_128_mib_on_one_stream(sql):
    with grpc_pipeline.Connection(sql.port) as grpc:
        stream, count, last = grpc.open(WATCH), 0, b""
        while b"too many watchers" not in last:
            grpc.send(stream, [watch_request(b"%08d" % key) for key in range(count, count + 3000)])
            count, last = count + 3000, grpc.receive(3000)[-1]
        assert 128 * MIB // 250 < count < 128 * MIB // 100, count
        put_all(Http(sql.port), ["00000007"], "seven")
        assert b"seven" in grpc.receive(1)[0]
    until("there is room again", lambda: "canceled" not in next(Http(sql.port).watch(key=b64("k"))))


@case
def grpc_streams_4096_that_watch_one_key(sql):
    with grpc_pipeline.Connection(sql.port) as grpc:
        for _ in range(4096):
            grpc.send(grpc.open(WATCH), [watch_request(b"k")])
        grpc.receive(4096)
        put_all(Http(sql.port), ["k"], "news")
        assert all(b"news" in event for event in grpc.receive(4096))


def connection_limit(most):
    """The node has our hard limit on open files. We need more than the usual soft one too."""
    return min(most, raise_open_files() // 8)


@case
def all_grpc_connections_watch_one_key(sql):
    with contextlib.ExitStack() as stack:
        watchers = []
        for _ in range(connection_limit(16_384)):
            grpc = stack.enter_context(grpc_pipeline.Connection(sql.port))
            grpc.send(grpc.open(WATCH), [watch_request(b"k")])
            grpc.receive(1)
            watchers.append(grpc)
        with grpc_pipeline.Connection(sql.port) as surplus:
            equal(b"too many connections", surplus.await_goaway())
        put_all(Http(sql.port), ["k"], "news")
        assert all(b"news" in grpc.receive(1)[0] for grpc in watchers)


@case
def all_rest_connections_watch_one_key(sql):
    with contextlib.ExitStack() as stack:
        watches = []
        for _ in range(connection_limit(1024)):
            watches.append(stack.enter_context(contextlib.closing(Http(sql.port))).watch(key=b64("k")))
            equal(True, next(watches[-1])["created"])
        equal(503, Http(sql.port).ask("GET", "/kv/k")[0])
        etcdctl([sql.port], "put", "k", "news")
        for watch in watches:
            equal(b64("news"), next(watch)["events"][0]["kv"]["value"])


# ---- large in other ways -----------------------------------------------------------------------------

@case
def an_in_list_of_50000_values(sql):
    fill(sql, 3000)
    sql.run("CREATE INDEX ON t (v); ANALYZE t")
    for column in ("id", "v"):
        gives(sql, 3000, f"SELECT count(*) FROM t WHERE {column} IN ({many('{i}', 50_000)})")


@case
def a_million_keys_that_are_not_there(sql):
    sql.query("CREATE TABLE t (a int, b int, PRIMARY KEY (a, b))")
    keys = "ARRAY(SELECT (g * 7919::int8 % 1000003)::int FROM generate_series(1, 1000000) g)"
    gives(sql, 0, f"SELECT count(*) FROM t WHERE a = ANY ({keys})")
    gives(sql, 0, f"SELECT count(*) FROM t WHERE b = 1 AND a = ANY ({keys})")


@case
def conditions_40000(sql):
    fill(sql, 50)
    sql.run("CREATE INDEX ON t (v); ANALYZE t")
    gives(sql, 50, f"SELECT count(*) FROM t WHERE {many('v + 1 > -{i} AND v > -{i}', 20_000, ' AND ')}")
    gives(sql, 50, f"SELECT count(*) FROM t WHERE {many('v = {i}', 40_000, ' OR ')}")
    gives(sql, 50, f"SELECT count(*) FROM t WHERE {many('(v <> -{i} OR id = {i})', 10_000, ' AND ')} ORDER BY 1")


@case
def values_of_200000_rows(sql):
    fill(sql, 0)
    equal(200_000, sql.query(f"INSERT INTO t VALUES {many('({i}, {j})', 200_000)}").count)


@case
def grouping_by_long_expressions(sql):
    fill(sql, 10)
    keys = many("greatest(" + "v, " * 60 + "id + {i})", 1600)
    equal(10, len(sql.query(f"SELECT {keys} FROM t GROUP BY {keys} ORDER BY {keys}").rows))


@case
def an_update_of_200000_rows(sql):
    fill(sql, 200_000)
    for level in ("READ COMMITTED", "SERIALIZABLE"):
        equal(200_000, sql.run(f"BEGIN ISOLATION LEVEL {level}; UPDATE t SET v = v + 1; COMMIT")[1].count)


@case
def create_index_after_a_large_delete(sql):
    fill(sql, 600_000)
    for low in (400_000, 200_000, 1):
        sql.query(f"DELETE FROM t WHERE id > {low}")
    sql.query("CREATE INDEX ON t (v)")
    gives(sql, 1, "SELECT count(*) FROM t WHERE v > 0")


@case
def a_scan_past_rows_that_are_too_new(sql):
    sql.query("CREATE TABLE t (id int PRIMARY KEY, v int)")
    sql.run("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t")
    with pgwire.Connection(sql.port, timeout_s=sql.timeout_s) as writer:
        for first in (0, 300_000):
            writer.query(f"INSERT INTO t SELECT {first} + g FROM generate_series(1, 300000) g")
    for order in ("ASC", "DESC"):
        equal([], sql.query(f"SELECT * FROM t ORDER BY id {order}").rows)


@case
def regular_expressions_on_long_texts(sql):
    gives(sql, "f", "SELECT repeat('ab', 500000) ~ '[a-z]+[0-9]'")
    gives(sql, "x1", "SELECT substring(repeat('ab', 100000) || ' x1' FROM '[a-z]+[0-9]')")
    gives(sql, 100_000, "SELECT regexp_count(repeat('a  b', 100000), '(?<=a\\s*)b')")
    gives(sql, "t", f"SELECT repeat('w', 200) || 'word1999' ~ '{many('word{i:04}', 2000, '|')}'")


@case
def text_search_in_long_documents(sql):
    prose = "repeat('The well-known cats of example.org sat there. ', 100000)"
    gives(sql, "t", f"SELECT to_tsvector({prose}) @@ phraseto_tsquery('cats of example.org')")
    gives(sql, "t", f"SELECT ts_headline(left({prose}, 1000000), 'cat & sat') LIKE '<b>cats</b> of%'")
    gives(sql, 1, f"SELECT similarity({prose}, {prose})")
    for piece, count in [("a_", 10**4), *((piece, 4 * 10**6) for piece in ("a", "/a", "-a", " "))]:
        gives(sql, "f", f"SELECT to_tsvector('simple', repeat('{piece}', {count})) @@ 'x'")
    sql.query("CREATE TABLE t AS SELECT to_tsvector('simple', string_agg('w' || g, ' ')) v "
              "FROM generate_series(1, 80000) g")
    gives(sql, "t", "SELECT ts_rank(v, q) * ts_rank_cd(v, q) > 0 AND v @@ q FROM t, to_tsquery('w:* <-> w9') q")
    gives(sql, 80000, "SELECT length(setweight(v, 'A')::text::tsvector) FROM t")
