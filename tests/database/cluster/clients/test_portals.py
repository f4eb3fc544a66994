"""Portals of the extended protocol that stay open beside other statements, as the cursors of drivers do."""
import struct

from cairntest.check import equal, test
from cairntest.pgwire import bind, message
from cairntest.processes import Cluster


def exchange(sql, *messages):
    """The rows and SQLSTATEs up to the answer to a Sync."""
    sql.query("")  # renews the deadline
    sql.send(b"".join(messages) + message(b"S"))
    got = []
    while (reply := sql.receive())[0] != b"Z":
        kind, body = reply
        got += [body[6:].decode()] * (kind == b"D")
        got += [field[1:].decode() for field in body.split(b"\0") if kind == b"E" and field[:1] == b"C"]
    return got


def fetch(portal, rows=0):
    return message(b"E", portal.encode() + b"\0" + struct.pack("!I", rows))


@test
def a_portal_reads_as_of_its_bind_and_shares_its_statement():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as other:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, v int)")
        sql.prepare("read", "SELECT v FROM t ORDER BY id")
        sql.prepare("write", "UPDATE t SET v = v + 1")
        for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
            for beginning in "", "CREATE TEMP TABLE work ()":
                other.query("DELETE FROM t; INSERT INTO t VALUES (1, 7), (2, 7)")
                sql.query(f"BEGIN ISOLATION LEVEL {level}; {beginning}")
                exchange(sql, bind("a", "read", []))
                other.query("INSERT INTO t VALUES (3, 0)")
                equal(["7", "7"], exchange(sql, fetch("a")))
                sql.query("ROLLBACK")
                other.query("DELETE FROM t WHERE id = 3")
                sql.query(f"BEGIN ISOLATION LEVEL {level}; {beginning}")
                exchange(sql, bind("a", "read", []), bind("", "write", []), fetch(""), bind("b", "read", []))
                sql.query("DELETE FROM t WHERE id = 1")
                equal(["7", "8"], exchange(sql, fetch("a", 1), fetch("b", 1)))
                equal([("8",)], sql.query("EXECUTE read").rows)
                equal(["7", "8"], exchange(sql, fetch("a"), fetch("b")))
                sql.query("ROLLBACK")
        sql.query("DROP TABLE t")
        equal(["42P01"], exchange(sql, bind("a", "read", []), bind("b", "read", [])))
