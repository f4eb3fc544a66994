"""The messages that answer COPY, Parse, Bind and Execute. Apart from feeds and limits, they are PostgreSQL 15's."""
import contextlib
import functools
import struct

from cairntest.check import equal, fails, test, within
from cairntest.pgwire import bind, columns_of, fields_of, message, row_of
from cairntest.processes import Cluster

SYNC = message(b"S")


@functools.cache
def cluster():
    return Cluster(nodes=1, flags=["--sql-memory=64M"]).start()


def finish():
    if cluster.cache_info().currsize:
        cluster().kill_all()


def connect():
    return cluster()[1].connect()


def query(text):
    return message(b"Q", text.encode() + b"\0")


def parse(text, name=""):
    return message(b"P", f"{name}\0{text}\0\0\0".encode())


def describe(portal=""):
    return message(b"D", f"P{portal}\0".encode())


def execute(rows=0, portal=""):
    return message(b"E", f"{portal}\0".encode() + struct.pack("!I", rows))


def open_portal(text, portal=""):
    return parse(text) + bind(portal, "", [])


def summary(kind, body):
    if kind == "T":
        return f"columns {','.join(columns_of(body)[0])}"
    if kind == "D":
        return ",".join(row_of(body))
    if kind == "C":
        return body[:-1].decode()
    if kind == "E":
        return fields_of(body)["C"]
    return {"H": "copy", "d": "data", "c": "done", "s": "suspended", "n": "no data"}.get(kind)


def replies(sql, data):
    """The messages up to ReadyForQuery, as pairs of type and body."""
    sql.deadline += sql.timeout_s
    sql.send(data)
    while (reply := sql.receive())[0] != b"Z":
        yield reply[0].decode(), reply[1]


def ask(sql, *messages):
    """A summary of each reply, except ParseComplete and BindComplete."""
    summaries = [summary(*reply) for reply in replies(sql, b"".join(messages))]
    return [text for text in summaries if text is not None]


# ---- COPY

@test
def a_failed_export_does_not_end_with_copy_done():
    with connect() as sql:
        for form in "text", "csv", "binary":
            for failing in 1, 4000:
                text = f"COPY (SELECT 1 / ({failing} - g) FROM generate_series(1, 5000) g) TO STDOUT (FORMAT {form})"
                for messages in query(text), open_portal(text) + execute() + SYNC:
                    equal(["copy", "22012"], [reply for reply in ask(sql, messages) if reply != "data"], text)
        equal(["copy", "done", "COPY 0"], ask(sql, query("COPY (SELECT WHERE false) TO STDOUT")))
        equal(["copy", "data", "done", "COPY 1", "42P01"], ask(sql, query("COPY (SELECT) TO STDOUT; TABLE absent")))


@test
def a_failed_feed_does_not_end_with_copy_done():
    with connect() as sql:
        sql.run("CREATE TABLE fed (id int PRIMARY KEY)")
        ended = ask(sql, query("COPY (READ FEED FOR fed WITH (initial_scan, until = 'now')) TO STDOUT"))
        equal("done", ended[-2])
        sql.run("SET statement_timeout = '200ms'")
        failed = ask(sql, query("COPY (READ FEED FOR fed) TO STDOUT"))
        equal(("57014", False), (failed[-1], "done" in failed))


@test
def a_row_limit_does_not_apply_to_copy():
    with connect() as sql:
        sql.run("CREATE TEMP TABLE t AS SELECT generate_series(1, 5) AS a")
        for source in "t", "(TABLE t)", "(UPDATE t SET a = a RETURNING a)":
            equal(["copy", *["data"] * 5, "done", "COPY 5"],
                  ask(sql, open_portal(f"COPY {source} TO STDOUT"), execute(2), SYNC), source)


@test
def an_endless_copy_line_is_refused_with_its_number():
    with connect() as sql:
        sql.run("CREATE TEMP TABLE t (name text)")
        for form, start, filler, advice in [("csv", b'5" bolt', b"washer\n", "quote"),
                                            ("text", b"", b"washer ", "format")]:
            data = message(b"d", b"nut\n" + start) + message(b"d", filler * 100_000) * 60 + message(b"c")
            error = fields_of(dict(replies(sql, query(f"COPY t FROM STDIN (FORMAT {form})") + data))["E"])
            equal("COPY t, line 2", error.get("W"))
            within(error["H"], advice)


# ---- Parse

@test
def a_failed_parse_discards_the_unnamed_statement():
    with connect() as sql:
        sql.run("CREATE TEMP TABLE t (a int)")
        for text in "SELEC", "TABLE absent", "SELECT 1; SELECT 2":
            ask(sql, parse("INSERT INTO t VALUES (1)"), SYNC)
            ask(sql, parse(text, "named"), SYNC)
            equal(["INSERT 0 1"], ask(sql, bind("", "", []), execute(), SYNC))
            ask(sql, parse(text), SYNC)
            equal(["26000"], ask(sql, bind("", "", []), execute(), SYNC), text)


@test
def a_message_beyond_the_memory_limit_discards_the_unnamed_statement():
    with connect() as sql:
        for messages in parse(" " * 40_000_000) + SYNC, query(" " * 40_000_000):
            ask(sql, parse("SELECT 1"), SYNC)
            equal(["53200"], ask(sql, messages))
            equal(["26000"], ask(sql, bind("", "", []), execute(), SYNC))


@test
def a_long_block_is_parsed_within_the_memory_limit():
    with connect() as sql:
        sql.run(f"DO $$ BEGIN {'NULL;' * 200_000} END $$")
        # The parser must stop at the limit, and so never reach the syntax error.
        fails("53200", lambda: sql.run(f"DO $$ BEGIN {'RETURN;' * 500_000} END END $$"))


# ---- row limits

@contextlib.contextmanager
def cursor(text, options=""):
    with connect() as sql:
        sql.run(f"BEGIN; DECLARE c {options} CURSOR FOR {text}")
        yield sql


@test
def fetch_moves_its_cursor_at_once_and_returns_the_rows_in_portions():
    for options in "", "SCROLL":
        with cursor("SELECT generate_series(1, 9)", options) as sql:
            equal(["1", "2", "suspended"], ask(sql, open_portal("FETCH 5 FROM c", "p"), execute(2, "p"), SYNC))
            equal([("6",)], sql.query("FETCH c").rows)
            equal(["7", "suspended", "FETCH 0", "FETCH 0"], ask(sql, open_portal("FETCH c"), execute(1) * 3, SYNC))
            equal(["8", "9", "FETCH 2"], ask(sql, open_portal("FETCH ALL c"), execute(3), SYNC))
            sql.run("CLOSE c")
            equal(["3", "suspended", "4", "5", "FETCH 2"], ask(sql, execute(1, "p"), execute(0, "p"), SYNC))
    with connect() as sql:
        sql.run("DECLARE c SCROLL CURSOR WITH HOLD FOR SELECT generate_series(1, 3); MOVE ALL c")
        equal(["3", "2", "suspended"], ask(sql, open_portal("FETCH BACKWARD ALL c"), execute(2), SYNC))
        equal(["34000"], ask(sql, execute(2), SYNC))
        equal(["MOVE 3"], ask(sql, open_portal("MOVE ALL c"), execute(2), SYNC))


@test
def a_fetch_in_portions_may_exceed_the_memory_limit():
    count, filler = 10_000, "x" * 2000
    with cursor(f"SELECT g, 'pg_class'::regclass, '{filler}' || g FROM generate_series(1, {count}) g") as sql:
        rows = ask(sql, open_portal("FETCH ALL c"), execute(3000) * 4, SYNC)
        equal(("FETCH 1000", 3), (rows.pop(), rows.count("suspended")))
        assert [row for row in rows if row != "suspended"] == [f"{g},pg_class,{filler}{g}" for g in range(1, count + 1)]
    with cursor("SELECT FROM generate_series(1, 3)") as sql:
        equal(["", "", "suspended", "", "FETCH 1"], ask(sql, open_portal("FETCH ALL c"), execute(2) * 2, SYNC))


@test
def a_row_limit_applies_to_show_and_explain_execute():
    with connect() as sql:
        sql.run("PREPARE sorted AS SELECT * FROM generate_series(1, 9) g ORDER BY -g")
        for text in "SHOW ALL", "SHOW TimeZone", "EXPLAIN EXECUTE sorted":
            whole = ask(sql, open_portal(text), execute(), SYNC)
            equal([whole[0], "suspended", *whole[1:]], ask(sql, open_portal(text), execute(1), execute(), SYNC), text)


# ---- descriptions

@test
def a_portal_of_fetch_or_execute_has_the_columns_of_what_it_names_now():
    with connect() as sql:
        for name, text, make, drop in [("f", "FETCH c", "DECLARE c CURSOR WITH HOLD FOR", "CLOSE c"),
                                       ("e", "EXECUTE s", "PREPARE s AS", "DEALLOCATE s")]:
            sql.prepare(name, text)
            for columns, names, row in ("1 AS a", "a", "1"), ("'x' AS b, 2 AS c", "b,c", "x,2"), ("3 AS d", "d", "3"):
                sql.run(f"{make} SELECT {columns}")
                formats = struct.pack("!H", len(names.split(","))) + bytes(2 * len(names.split(",")))
                with_formats = message(b"B", f"\0{name}\0".encode() + bytes(4) + formats)
                equal([f"columns {names}", row], ask(sql, with_formats, describe(), execute(), SYNC)[:2], text)
                sql.run(drop)
        equal(["34000"], ask(sql, bind("", "f", []), execute(), SYNC))
        equal(["26000"], ask(sql, bind("", "e", []), execute(), SYNC))


@test
def a_statement_is_described_as_before_when_its_table_is_back():
    with connect() as sql:
        create = "CREATE TEMP TABLE t AS SELECT 1 AS a"
        sql.run(create)
        sql.prepare("s", "TABLE t")
        sql.run("DROP TABLE t")
        equal("42P01", ask(sql, bind("", "s", []), execute(), SYNC)[-1])
        sql.run(create)
        equal(["columns a", "1", "SELECT 1"], ask(sql, bind("", "s", []), describe(), execute(), SYNC))
