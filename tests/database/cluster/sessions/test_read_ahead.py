"""A locking query reads rows before it sends any, so that it can still be restarted. locks.txt has more cases."""
import struct
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.pgwire import bind, message
from cairntest.processes import Cluster, until

SCHEMA = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT i, 0 FROM generate_series(1, 5000) i"
LAST_ROW_MOVES = "UPDATE t SET id = 6000 WHERE id = 5000"
MOVED_IDS = [str(number) for number in (*range(1, 5000), 6000)]


def connect(node):
    return node.connect(default_transaction_isolation="read committed")


def simple_query(sql):
    return message(b"Q", sql.encode() + b"\0")


def exchange(connection, request):
    """Returns the lines of a COPY or the first column of a query, and the SQLSTATE of an error or None."""
    connection.deadline = time.monotonic() + 60
    connection.send(request)
    lines, sqlstate = [], None
    while (reply := connection.receive())[0] != b"Z":
        kind, body = reply
        if kind == b"d":
            lines.append(body.decode().rstrip("\n"))
        elif kind == b"D":
            lines.append(pgwire.row_of(body)[0])
        elif kind == b"E":
            sqlstate = pgwire.fields_of(body)["C"]
    return lines, sqlstate


def run_behind_writer(write, sql, before=None, meanwhile=None):
    """Runs `sql`, which waits until the transaction of `write` commits. Each session has a node of its own."""
    with Cluster() as cluster, ThreadPoolExecutor(1) as pool:
        writer, reader, other = map(connect, cluster.nodes)
        writer.query(SCHEMA)
        writer.query(f"BEGIN; {write}")
        if before:
            reader.query(before)
        result = pool.submit(exchange, reader, simple_query(sql))
        until("it waits", lambda: other.query(f"SELECT cardinality(pg_blocking_pids({reader.pid}))").value != "0")
        if meanwhile:
            other.query(meanwhile)
        writer.query("COMMIT")
        return result.result()


@test
def a_query_of_many_rows_follows_its_last_row():
    for before in (None, "BEGIN; SELECT 1"):
        equal((MOVED_IDS, None), run_behind_writer(LAST_ROW_MOVES, "SELECT id FROM t ORDER BY id FOR UPDATE", before))


@test
def a_copy_in_a_block_follows_its_last_row():
    copy = "COPY (SELECT id FROM t ORDER BY id FOR UPDATE) TO STDOUT"
    equal((MOVED_IDS, None), run_behind_writer(LAST_ROW_MOVES, copy, before="BEGIN; SELECT 1"))


@test
def a_repeated_copy_never_sends_other_columns_than_it_has_announced():
    copy = "COPY (SELECT *, id * 10 AS x FROM t WHERE id > 4998 FOR UPDATE) TO STDOUT (FORMAT csv, HEADER)"
    write = "UPDATE t SET n = 1 WHERE id = 5000"
    add_column = "ALTER TABLE t ADD z int DEFAULT 3"
    for change in add_column, "GRANT SELECT ON t TO PUBLIC":
        equal((["id,n,x", "4999,0,49990", "5000,1,50000"], None), run_behind_writer(write, copy, meanwhile=change))
    # A row with a new key makes the query start again, and it would then have another column.
    equal((["id,n,x"], "40001"), run_behind_writer(LAST_ROW_MOVES, copy, meanwhile=add_column))


@test
def reading_ahead_does_not_exhaust_a_statements_memory():
    with Cluster(nodes=1) as cluster, connect(cluster[1]) as sql:
        sql.query(SCHEMA)
        sql.query("CREATE TABLE doc AS SELECT 0 AS id, repeat('x', 2000000) AS body")
        join = b"SELECT t.id, body FROM t JOIN doc ON doc.id = t.n FOR UPDATE OF t"
        two_rows = message(b"P", b"\0" + join + b"\0\0\0") + bind("", "", []) + \
            message(b"E", b"\0" + struct.pack("!I", 2)) + message(b"S")
        sql.query("BEGIN")
        rows, sqlstate = exchange(sql, two_rows)
        equal((2, None), (len(rows), sqlstate))
        sql.query("COMMIT; SET statement_memory = '256kB'")
        for width in (100, 20000):
            for begin in ("", "BEGIN; "):
                wide = f"{begin}SELECT id, repeat('x', {width}) FROM t WHERE id <= 1500 FOR UPDATE"
                equal((MOVED_IDS[:1500], None), exchange(sql, simple_query(wide)))
                sql.query("ROLLBACK")


@test
def each_row_is_printed_with_the_settings_that_it_has_made():
    with Cluster(nodes=1) as cluster, connect(cluster[1]) as sql:
        sql.query(SCHEMA)
        query = r"""BEGIN; SELECT '\x41'::bytea, set_config('bytea_output', (ARRAY['escape', 'hex'])[id], true)
                    FROM t WHERE id < 3 FOR UPDATE"""
        equal((["A", r"\x41"], None), exchange(sql, simple_query(query)))
