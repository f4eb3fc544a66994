"""A locking query whose client sets a row limit locks only the rows that it returns."""
import struct

from cairntest.check import equal, test
from cairntest.pgwire import bind, message
from cairntest.processes import Cluster

ROWS = 1200
SHARDED = "WITH (hash_shards = 3)"
QUERIES = ["ORDER BY id FOR UPDATE", "FOR SHARE", "WHERE n = 0 ORDER BY id DESC FOR UPDATE SKIP LOCKED",
           "WHERE id IN (1, 2, 3, 4, 5, 6, 7, 8, 9) FOR UPDATE", "ORDER BY id LIMIT 500 FOR UPDATE NOWAIT"]


def execute(session, limit, before=b""):
    """The IDs that one Execute message of the portal p returns."""
    session.send(before + message(b"E", b"p\0" + struct.pack("!I", limit)) + message(b"S"))
    ids = []
    while (reply := session.receive())[0] != b"Z":
        kind, body = reply
        assert kind != b"E", body
        if kind == b"D":
            ids.append(int(body[6:]))
    return ids


def locked_ids(session):
    free = session.query("SELECT id FROM job FOR UPDATE SKIP LOCKED").rows
    return set(range(1, ROWS + 1)) - {int(row[0]) for row in free}


@test
def each_execute_locks_the_rows_that_it_returns_and_no_others():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as worker, cluster[1].connect() as other:
        for options, level in ("", "READ COMMITTED"), ("", "SERIALIZABLE"), (SHARDED, "READ COMMITTED"):
            other.run(f"DROP TABLE IF EXISTS job; CREATE TABLE job (id int PRIMARY KEY, n int) {options}")
            other.run(f"INSERT INTO job SELECT generate_series(1, {ROWS}), 0")
            for query in QUERIES:
                worker.run(f"BEGIN ISOLATION LEVEL {level}")
                worker.prepare("", f"SELECT id FROM job {query}")
                returned = execute(worker, 5, before=bind("p", "", []))
                equal((5, set(returned)), (len(returned), locked_ids(other)), query)
                returned += execute(worker, 1)
                equal((6, set(returned)), (len(returned), locked_ids(other)), query)
                returned += execute(worker, 0)
                equal(sorted(returned), sorted(locked_ids(other)), query)
                equal("COMMIT", worker.query("COMMIT").tag)


@test
def a_locking_subquery_may_read_a_sharded_table_through_an_index():
    cases = {"SELECT id FROM (SELECT * FROM job FOR UPDATE) j ORDER BY n LIMIT 2": [1200, 1199],
             "SELECT id FROM urgent JOIN (SELECT * FROM job FOR UPDATE) j USING (n) LIMIT 1": [1193]}
    with Cluster(nodes=1) as cluster, cluster[1].connect() as worker, cluster[1].connect() as other:
        other.run(f"""CREATE TABLE job (id int PRIMARY KEY, n int) {SHARDED}; CREATE INDEX ON job (n);
            INSERT INTO job SELECT id, {ROWS} - id FROM generate_series(1, {ROWS}) id;
            CREATE TABLE urgent AS SELECT 7 AS n""")
        other.run("ANALYZE job, urgent")
        for query, ids in cases.items():
            worker.run("BEGIN ISOLATION LEVEL READ COMMITTED")
            equal(ids, [int(row[0]) for row in worker.query(query).rows], query)
            equal(set(ids), locked_ids(other), query)
            worker.run("ROLLBACK")
