"""Sessions seen and ended from other nodes, their timeouts, and client encodings."""
import struct

from cairntest.check import equal, fails, test, within
from cairntest.pgwire import fields_of, message
from cairntest.processes import Cluster, until
from helpers.wire import exchange, query

_cluster = None


def shared():
    global _cluster
    if _cluster is None:
        _cluster = Cluster()
        _cluster.start()
        with _cluster[1].connect() as client:
            client.run("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'old')")
    return _cluster


def finish():
    if _cluster is not None:
        _cluster.kill_all()


def pid_of(client):
    return client.query("SELECT pg_backend_pid()").value


def activity(client, pid, columns):
    return client.query(f"SELECT concat_ws('|', {columns}) FROM pg_stat_activity WHERE pid = {pid}").value


def ending(client, data=b""):
    fields = fields_of(exchange(client, data)[b"E"])
    return f"{fields['S']} {fields['C']}"


def field(value):
    return struct.pack("!I", len(value)) + value


@test
def another_node_sees_cancels_and_terminates_a_session():
    with shared()[1].connect() as admin, shared()[2].connect(application_name="shop") as client:
        pid = pid_of(client)
        equal("shop|127.0.0.1|idle", activity(admin, pid, "application_name, client_addr, state, xact_start"))
        for statement in ("SELECT pg_sleep(1000)", "COPY t FROM STDIN"):
            client.send(query(statement.encode()))
            until("it runs", lambda: activity(admin, pid, "state, query") == f"active|{statement}")
            equal("t", admin.query("SELECT pg_cancel_backend($1)", pid).value)
            equal("ERROR 57014", ending(client))
        client.run("BEGIN; UPDATE t SET v = 'lost' WHERE id = 1")
        equal("idle in transaction", activity(admin, pid, "state"))
        client.send(query(b"SELECT pg_sleep(1000)"))
        until("it sleeps", lambda: activity(admin, pid, "wait_event") == "PgSleep")
        equal("t", admin.query("SELECT pg_terminate_backend(pid, 20000) FROM pg_stat_activity "
                               "WHERE application_name = 'shop'").value)
        equal("FATAL 57P01", ending(client))
        equal("old", admin.query("SELECT v FROM t WHERE id = 1 FOR UPDATE").value)
        equal("f", admin.query(f"SELECT pg_terminate_backend({pid})").value)
        equal("FATAL 57P01", ending(admin, query(b"SELECT pg_terminate_backend(pg_backend_pid())")))


def pipeline(client, *statements):
    """The SQLSTATE of the error, or else the value that the last statement returns."""
    replies = exchange(client, b"".join(message(b"P", b"\0" + text.encode() + bytes(3)) + message(b"B", bytes(8)) +
                                        message(b"E", bytes(5)) for text in statements) + message(b"S"))
    return fields_of(replies[b"E"])["C"] if b"E" in replies else replies.get(b"D", b"")[6:].decode()


@test
def local_settings_and_modes_hold_until_the_end_of_a_pipeline():
    with shared()[2].connect() as client:
        client.run("CREATE ROLE guest; CREATE TABLE piped (a int); CREATE SCHEMA tenant; "
                   "CREATE TABLE tenant.piped (a int)")
        equal("42501", pipeline(client, "SET LOCAL ROLE guest", "SELECT * FROM piped"))
        equal("", pipeline(client, "SET LOCAL search_path = tenant", "INSERT INTO piped VALUES (1)"))
        equal("25006", pipeline(client, "SET TRANSACTION READ ONLY", "INSERT INTO piped VALUES (2)"))
        equal("repeatable read", pipeline(client, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
                                          "SHOW transaction_isolation"))
        equal("", pipeline(client, "SET LOCAL ROLE guest", "SET TRANSACTION READ ONLY"))
        equal("", pipeline(client, "INSERT INTO piped VALUES (3)"))
        equal([("1", "3")], client.query("SELECT * FROM tenant.piped, public.piped").rows)


@test
def do_nothing_does_not_yield_to_a_row_that_the_snapshot_lacks():
    with shared()[1].connect() as other, shared()[2].connect() as client:
        other.run("CREATE TABLE tag (id int PRIMARY KEY, name text UNIQUE); INSERT INTO tag VALUES (0, 'old')")
        for key, row in enumerate(["(1, 'mine') ON CONFLICT", "(9, 'new 2') ON CONFLICT (name)"], 1):
            client.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM tag")
            other.run(f"INSERT INTO tag VALUES ({key}, 'new {key}')")
            equal("", pipeline(client, "INSERT INTO tag VALUES (0, 'old') ON CONFLICT DO NOTHING"))
            equal("40001", pipeline(client, f"INSERT INTO tag VALUES {row} DO NOTHING"))
            client.run("ROLLBACK")


@test
def statement_timeout_ends_a_statement_that_waits_for_its_client():
    for statement in ("COPY t FROM STDIN", "SELECT repeat('x', 10000) FROM generate_series(1, 100000)"):
        with shared()[1].connect() as admin, shared()[2].connect() as client:
            pid = pid_of(client)
            client.send(query(f"BEGIN; SET statement_timeout = 200; {statement}".encode()))
            until("it fails", lambda: activity(admin, pid, "state") == "idle in transaction (aborted)")
            within(fields_of(exchange(client)[b"E"])["M"], "statement timeout")


@test
def timeouts_end_the_session_and_release_its_locks():
    update = "BEGIN; UPDATE t SET v = 'lost' WHERE id = 1;"
    for script, sqlstate in ((update + "SET idle_in_transaction_session_timeout = 20", "25P03"),
                             (update + "SET transaction_timeout = 20", "25P04"),
                             ("SET transaction_timeout = 20; SELECT pg_sleep(1000)", "25P04"),
                             ("SET idle_in_transaction_session_timeout = 1; SET idle_session_timeout = 50", "57P05")):
        with shared()[3].connect() as client, shared()[1].connect() as other:
            error = exchange(client, query(script.encode())).get(b"E") or exchange(client)[b"E"]
            equal(("FATAL", sqlstate), (fields_of(error)["S"], fields_of(error)["C"]))
            equal("old", other.query("SELECT v FROM t WHERE id = 1 FOR UPDATE").value)


@test
def slow_statements_are_logged_without_passwords():
    with shared()[2].connect() as client, shared()[1].connect() as admin:
        pid = pid_of(client)
        client.run("SET log_min_duration_statement = '1h'; SELECT 'quick'; SET log_min_duration_statement = 0")
        for statement in (b"CREATE ROLE ada PASSWORD 'sesame'", b"CREATE ROLE ada PASWORD 'sesame'",
                          b"SELECT 1; alter /**/ user ada encrypted Password $$" + b"sesame" * 200 + b"$$"):
            exchange(client, query(statement))
            assert "sesame" not in activity(admin, pid, "query")
        client.run("SELECT '" + "é" * 600 + "'")
        equal("1022", activity(admin, pid, "octet_length(query)"))
        client.run("SELECT 'slow'")
        until("it is logged", lambda: "statement=SELECT 'slow'" in shared()[2].log_text())
        log = shared()[2].log_text()
        within(log, "CREATE ROLE ada PASSWORD <redacted>", "encrypted Password <redacted>")
        assert "sesame" not in log and "'quick'" not in log


@test
def statements_parameters_results_and_messages_are_converted():
    with shared()[1].connect(client_encoding="latin1") as client:
        replies = exchange(client, query(b"SELECT '\xe9' || octet_length('\xe9') AS \xfc; SELECT * FROM \xe4"))
        equal(b"\0\1" + field(b"\xe92"), replies[b"D"])
        assert replies[b"T"].startswith(b"\0\1\xfc\0") and b'"\xe4"' in replies[b"E"]
        array = struct.pack("!5I", 1, 0, 25, 1, 1) + field(b"\xe9")
        values = field(b"\xe9") + field(array) + field(b"\xe9") + field(b'\1"\xe9"')
        replies = exchange(client, b"".join((
            message(b"P", b"\0SELECT $1::text, $2::text[], $3::bytea, $4::jsonb WHERE $1 = chr(233)\0\0\0"),
            message(b"B", b"\0\0" + struct.pack("!6H", 4, 0, 1, 1, 1, 4) + values + b"\0\1\0\1"),
            message(b"E", bytes(5)), message(b"S"))))
        equal(b"\0\4" + values, replies[b"D"])
        fails("22P05", lambda: client.run("INSERT INTO t VALUES (2, chr(8364)) RETURNING v"))
        equal("x", client.query("INSERT INTO t VALUES (2, 'x') RETURNING v").value)
        client.run("BEGIN; SET client_encoding = utf8; ROLLBACK")
        equal("LATIN1", client.parameters["client_encoding"])


@test
def copy_converts_characters_that_span_messages():
    def copy_in(options, data):
        pieces = b"".join(message(b"d", bytes([byte])) for byte in data)
        return exchange(client, query(b"COPY words FROM STDIN " + options) + pieces + message(b"c"))

    with shared()[1].connect() as client:
        client.run("CREATE TABLE words (word text)")
        line = "表n\n".encode("shift_jis")  # its second byte is a backslash
        equal(b"COPY 1\0", copy_in(b"(ENCODING 'sjis')", line)[b"C"])
        for bad in (line[:1], b"\x95\n"):
            error = fields_of(copy_in(b"(ENCODING 'sjis')", line + bad)[b"E"])
            equal(("22021", "COPY words, line 2"), (error["C"], error["W"]))
        equal("表n", client.query("SELECT * FROM words").value)
        fails("22P05", lambda: client.run("COPY words TO STDOUT (ENCODING 'latin1')"))
        client.run("SET client_encoding = sjis")
        binary = exchange(client, query(b"COPY words TO STDOUT BINARY"))[b"d"]
        assert field(line[:-1]) in binary
        equal(b"COPY 1\0", copy_in(b"BINARY", binary)[b"C"])
        equal(line * 2, exchange(client, query(b"COPY words TO STDOUT"))[b"d"])


@test
def a_node_that_is_down_is_reported():
    cluster = shared()
    cluster[3].kill()
    cluster[1].await_serving()
    with cluster[1].connect() as admin, cluster[2].connect() as client:
        equal("idle", activity(admin, pid_of(client), "state"))
        within(admin.notices[-1]["M"], "node 3 did not answer")
        fails("58000", lambda: admin.run("SELECT pg_cancel_backend(1000001)"))


@test
def a_new_statement_has_the_columns_that_another_node_has_added():
    with Cluster() as cluster, cluster[1].connect() as migrator, cluster[2].connect() as client:
        migrator.query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        row = ("1",)
        for begin in ("SELECT 1", "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT 1"):
            for sql in ("SELECT * FROM t WHERE id = $1", "UPDATE t SET id = $1 RETURNING *"):
                for named in (False, True):
                    name, row = f"c{len(row)}", row + ("7",)
                    client.query("SELECT * FROM t")
                    migrator.query(f"ALTER TABLE t ADD {name} int DEFAULT 7")
                    client.query(begin)
                    if named:
                        client.prepare(name, sql)
                    result = client.execute(name, 1) if named else client.query(sql, 1)
                    equal((len(row), [row]), (len(result.columns), result.rows))
                    client.query("COMMIT")
