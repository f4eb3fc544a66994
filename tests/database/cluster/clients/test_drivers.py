"""Details of the protocol that drivers rely on, and the cases that PostgreSQL cannot answer for the SQL scripts."""
import copy

from cairntest.check import equal, fails, test, within
from cairntest.pgwire import PgError, bind, fields_of, message
from cairntest.processes import Cluster, until


def replies(sql, data=b""):
    """The messages up to ReadyForQuery."""
    sql.send(data)
    got = []
    while (reply := sql.receive())[0] != b"Z":
        got.append(reply)
    return got


def outcome_of_cancel(cluster, key_mask=0):
    """The errors of a statement on node 1 that waits for a lock while node 2 gets a cancel request for it."""
    with cluster[1].connect() as waiter, cluster[1].connect() as holder:
        holder.query("BEGIN; SELECT pg_advisory_xact_lock(1)")
        waiter.send(message(b"Q", b"SELECT pg_advisory_xact_lock(1)\0"))
        until("it waits", lambda: holder.query("SELECT FROM pg_stat_activity WHERE wait_event = 'advisory'").rows)
        request = copy.copy(waiter)
        request.port, request.key = cluster[2].port, waiter.key ^ key_mask
        request.cancel()
        holder.query("COMMIT")
        return [fields_of(body)["C"] for kind, body in replies(waiter) if kind == b"E"]


@test
def a_cancel_request_works_through_another_node_if_it_has_the_key():
    with Cluster() as cluster:
        equal([], outcome_of_cancel(cluster, key_mask=1))
        equal(["57014"], outcome_of_cancel(cluster))


@test
def messages_are_framed_as_by_postgresql():
    header, row, trailer = b"PGCOPY\n\xff\r\n\0" + bytes(8), b"\0\1\0\0\0\1\1", b"\xff\xff"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for count, expected in (0, [header + trailer]), (2, [header + row, row, trailer]):
            text = f"COPY (SELECT true FROM generate_series(1, {count})) TO STDOUT (FORMAT binary)\0"
            equal(expected, [body for kind, body in replies(sql, message(b"Q", text.encode())) if kind == b"d"])
        sql.query("BEGIN; PREPARE p AS SELECT; DECLARE c CURSOR FOR SELECT")
        for text, kind in ("SELECT", b"T"), ("EXECUTE p", b"T"), ("FETCH c", b"T"), ("MOVE c", b"n"):
            sql.prepare("", text)
            equal(kind, replies(sql, message(b"D", b"S\0") + message(b"S"))[-1][0], text)


@test
def indexes_and_generated_columns_keep_the_default_styles():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t (d date, i interval, shown text GENERATED ALWAYS AS (d::text || i::text) STORED);"
                  "CREATE UNIQUE INDEX by_text ON t ((d::text)); CREATE INDEX ON t ((i::text))")
        sql.prepare("find", "SELECT count(*) FROM t WHERE d::text = $1")
        sql.query("SET datestyle = German; SET intervalstyle = iso_8601")
        for inserted in 1, 0:
            equal(inserted,
                  sql.query("INSERT INTO t VALUES ('2020-02-03', '1 day') ON CONFLICT ((d::text)) DO NOTHING").count)
        equal(["1", "0"], [sql.execute("find", text).value for text in ("03.02.2020", "2020-02-03")])
        equal("2020-02-031 day", sql.query("SELECT shown FROM t WHERE i::text = 'P1D'").value)
        sql.query("RESET ALL")
        equal("1", sql.execute("find", "2020-02-03").value)
        within(str(sql.query("EXPLAIN SELECT * FROM t WHERE d::text = '2020-02-03'").rows), "by_text")


@test
def a_prepared_date_keeps_its_field_order():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("PREPARE y AS SELECT date '03/04/2020'")
        for order in "MDY", "DMY":
            sql.query(f"SET datestyle = 'ISO, {order}'")
            equal("2020-03-04", sql.query("EXECUTE y").value)


@test
def only_a_superuser_gives_a_function_a_restricted_setting():
    create = "CREATE FUNCTION {}() RETURNS int LANGUAGE sql SET session_replication_role = {} AS 'SELECT 1'"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query(create.format("f", "replica"))
        for text in ("CREATE ROLE app", "GRANT CREATE ON SCHEMA public TO app", "SET ROLE app",
                     create.format("g", "origin")):
            sql.query(text)
        for text in create.format("h", "replica"), "ALTER FUNCTION g() SET session_replication_role = replica":
            fails("42501", lambda: sql.query(text), "set parameter")


def fields_of_error(action):
    try:
        action()
    except PgError as error:
        return error.fields
    raise AssertionError("it has not failed")


@test
def errors_have_the_fields_that_drivers_act_on():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("""CREATE SCHEMA shop; CREATE TABLE shop.lamp (id int PRIMARY KEY,
            watts int NOT NULL CHECK (watts > 0), spare int REFERENCES shop.lamp);
            INSERT INTO shop.lamp VALUES (1, 1)""")
        for values, column, constraint in [("1, 1", None, "lamp_pkey"), ("2, NULL", "watts", None),
                                           ("2, 0", None, "lamp_watts_check"), ("2, 1, 9", None, "lamp_spare_fkey")]:
            fields = fields_of_error(lambda: sql.query(f"INSERT INTO shop.lamp VALUES ({values})"))
            equal(["shop", "lamp", column, constraint, None], [fields.get(code) for code in "stcnR"])
        sql.prepare("read", "SELECT * FROM shop.lamp")
        sql.prepare("write", "UPDATE shop.lamp SET spare = $1")
        sql.query("ALTER TABLE shop.lamp DROP spare, ADD spare date")
        for statement, expected in [(["read"], ("0A000", "RevalidateCachedQuery")),
                                    (["write", "1"], ("42804", "transformAssignedExpr")),
                                    (["unknown"], ("26000", "FetchPreparedStatement"))]:
            fields = fields_of_error(lambda: sql.execute(*statement))
            equal(expected, (fields["C"], fields.get("R")))
        # The error comes in place of BindComplete.
        request = bind("", "read", []) + message(b"D", b"P\0") + message(b"E", bytes(5)) + message(b"S")
        equal([b"E"], [kind for kind, _ in replies(sql, request)])


@test
def a_row_limit_holds_for_the_statement_that_execute_names():
    def parse(text):
        return message(b"P", b"\0" + text.encode() + bytes(3))

    def execute(portal, limit):
        return message(b"E", portal.encode() + b"\0" + limit.to_bytes(4, "big"))

    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t (a text)")
        for query, tag in [("INSERT INTO t SELECT n || $1 FROM generate_series(1, 3) n RETURNING a", b"INSERT 0 3"),
                           ("SELECT left(a, 1) || $1 FROM t ORDER BY a", b"SELECT 1")]:
            sql.query(f"PREPARE q AS {query}")
            request = parse("EXECUTE q('x')") + bind("p", "", []) + parse("DEALLOCATE q") + execute("p", 2)
            request += bind("", "", []) + execute("", 0) + execute("p", 2) + message(b"S")
            equal([b"1x", b"2x", b"s", b"DEALLOCATE", b"3x", tag],
                  [{b"D": body[6:], b"C": body[:-1]}.get(kind, kind)
                   for kind, body in replies(sql, request) if kind not in b"12"])
