"""A COPY that outgrows its transaction, on real nodes with little memory for SQL and small ranges."""
import subprocess

from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import SLOW, Cluster, spawn, until
from helpers.clients import client
from helpers.nodes import metric

FLAGS = ["--sql-memory=32M", "--range-size=8M"]
TIMEOUT_S = 120 * SLOW


def value(node, query):
    with node.connect(timeout_s=TIMEOUT_S) as connection:
        return connection.query(query).value


class Copy:
    """A psql in the middle of a COPY into a new table, of which some portions are committed."""

    def __init__(self, node):
        with node.connect(timeout_s=TIMEOUT_S) as connection:
            connection.query("CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE, w text)")
        self.psql = spawn(client("psql", node, "-c", "COPY t FROM STDIN"), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.rows = 0
        commits = metric(node, "cairn_txn_commits_total")
        self.send(1600)
        until("portions are committed", lambda: metric(node, "cairn_txn_commits_total") > commits + 4, TIMEOUT_S)

    def send(self, count):
        self.psql.stdin.writelines(f"{i}\t{-i}\t{i:10000}\n" for i in range(self.rows, self.rows + count))
        self.psql.stdin.flush()
        self.rows += count

    def finish(self):
        output = self.psql.communicate(timeout=TIMEOUT_S)[0]
        return self.psql.returncode, output


@test
def a_copy_whose_gateway_dies_leaves_no_rows_and_is_swept():
    with Cluster(flags=FLAGS) as cluster:
        copy = Copy(cluster[1])
        cluster[1].kill()
        assert copy.finish()[0] != 0
        equal("0", value(cluster[2], "SELECT count(*) FROM t"))
        equal("0", value(cluster[2], "INSERT INTO t VALUES (0, 0) RETURNING id"))
        with cluster[1].start().await_serving().connect(timeout_s=TIMEOUT_S) as connection:
            connection.query("CREATE TABLE wakes_the_sweeper (x int)")
        until("the portions are swept", lambda: metric(cluster[1], "cairn_sql_swept_rows_total") > 0, TIMEOUT_S)
        equal("1", value(cluster[1], "SELECT count(*) FROM t"))


@test
def a_copy_survives_the_death_of_the_leader():
    with Cluster(flags=FLAGS) as cluster:
        leader = cluster.leader()
        gateway, other = [node for node in cluster.nodes if node is not leader]
        copy = Copy(gateway)
        leader.kill()
        copy.send(400)
        equal((0, ""), copy.finish())
        equal("2000", value(other, "SELECT count(*) FROM t WHERE w::int = id"))
        equal("2000", value(other, "SELECT count(*) FROM t WHERE v BETWEEN -2000 AND 0"))


@test
def a_large_load_does_not_check_older_rows_against_an_unvalidated_key():
    rows = "INSERT INTO child SELECT {}, repeat('x', 10000) FROM generate_series(1, {})"
    with Cluster(nodes=1) as cluster, cluster[1].connect(timeout_s=TIMEOUT_S) as sql:
        sql.run("CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1)")
        sql.run("BEGIN; CREATE TABLE child (parent int, w text)")
        sql.run(rows.format(2, 300))
        sql.run("ALTER TABLE child ADD FOREIGN KEY (parent) REFERENCES parent NOT VALID")
        equal(7000, sql.query(rows.format(1, 7000)).count)


@test
def a_copy_may_last_longer_than_the_retention():
    with Cluster(nodes=1, flags=["--sql-memory=32M", f"--retention={5 * SLOW:.0f}s"]) as cluster:
        node = cluster[1]
        with node.connect(timeout_s=TIMEOUT_S) as reader:
            reader.run("CREATE TABLE counter (n int); INSERT INTO counter VALUES (0)")
            copy = Copy(node)
            reader.run("BEGIN; SELECT n FROM counter")

            def a_younger_snapshot_expired():
                copy.send(100)
                value(node, "UPDATE counter SET n = n + 1 RETURNING n")
                try:
                    reader.query("SELECT n FROM counter")
                except pgwire.PgError as error:
                    return error.sqlstate == "40001"
                return False
            until("a snapshot expires", a_younger_snapshot_expired, TIMEOUT_S, 0.2)
        equal((0, ""), copy.finish())
        equal(str(copy.rows), value(node, "SELECT count(*) FROM t"))
