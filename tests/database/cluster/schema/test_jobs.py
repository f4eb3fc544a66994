"""What takes many transactions, when the node that does it dies: an index is finished by another one, and nothing is
left of a load."""
import threading
import time

from cairntest import pgwire
from cairntest.check import equal, say, test
from cairntest.processes import Cluster, SLOW, until
from helpers.nodes import metric

ROWS = 40_000
TAKEN_OVER_S = 60 * SLOW  # a lease of 5 s, and a look every 10 s


def fill(node):
    with node.connect(timeout_s=60 * SLOW) as connection:
        connection.query("CREATE TABLE stone (id int PRIMARY KEY, v int, w int)")
        connection.query("INSERT INTO stone VALUES " + ", ".join(f"({i}, {i % 97}, 0)" for i in range(1, 2001)))
        for step in range(2000, ROWS, 2000):
            connection.query(f"INSERT INTO stone SELECT id + {step}, (id + {step}) % 97, 0 FROM stone WHERE id <= 2000")


def write_until(done, node, first_id):
    with node.connect(timeout_s=60 * SLOW) as connection:
        while not done.is_set():
            first_id += 1
            for statement in (f"INSERT INTO stone VALUES ({first_id}, {first_id % 97}, 1)",
                              f"UPDATE stone SET v = v + 1 WHERE id = {first_id * 37 % ROWS}",
                              f"DELETE FROM stone WHERE id = {first_id * 41 % ROWS}"):
                try:
                    connection.query(statement)
                except pgwire.PgError as error:
                    if error.sqlstate not in ("40001", "57P03"):
                        raise


def ask_for_index(node):
    try:
        with node.connect(timeout_s=60 * SLOW) as connection:
            connection.query("CREATE INDEX by_v ON stone (v)")
    except pgwire.Lost:
        pass


def job(node):
    with node.connect() as connection:
        rows = connection.query("SHOW JOBS").rows
        return rows[-1] if rows else None


@test
def another_node_finishes_the_index_of_one_that_died():
    with Cluster() as cluster:
        fill(cluster[1])
        done = threading.Event()
        writers = [threading.Thread(target=write_until, args=(done, cluster[n], n * 1_000_000)) for n in (2, 3)]
        builder = threading.Thread(target=ask_for_index, args=(cluster[1],))
        for thread in (*writers, builder):
            thread.start()
        until("the job has begun", lambda: job(cluster[2]), every_s=0.001)
        died = cluster[1].kill()
        say(f"node 1 died with {job(cluster[2])[2]} rows done")
        until("the rest of it", lambda: job(cluster[2])[3] == "done", TAKEN_OVER_S, 0.2)
        say(f"node {job(cluster[2])[4]} had finished it {time.monotonic() - died:.0f} s later")
        done.set()
        for thread in (*writers, builder):
            thread.join()
        with cluster[2].connect(timeout_s=60 * SLOW) as connection:
            plan = connection.query("EXPLAIN SELECT id FROM stone WHERE v = 5").rows[0][0]
            assert "by_v" in plan, plan
            every = connection.query("SELECT v + 0, count(*), sum(id) FROM stone GROUP BY 1 ORDER BY 1").rows
            for v, count, total in every:
                found = connection.query(f"SELECT count(*), sum(id) FROM stone WHERE v = {v}").rows[0]
                equal((count, total), found)


@test
def a_load_whose_node_dies_leaves_the_old_rows_and_is_swept():
    load = "INSERT INTO stone SELECT g, repeat('x', 10000) FROM generate_series(1, 1000) g"
    with Cluster() as cluster:
        connection = cluster[1].connect(timeout_s=60 * SLOW)
        connection.query("CREATE TABLE stone (id int PRIMARY KEY, v text)")
        connection.query("INSERT INTO stone VALUES (7, 'old')")
        for statement in ("BEGIN", "TRUNCATE stone", load):
            connection.query(statement)
        equal("1000", connection.query("SELECT count(*) FROM stone").value)
        cluster[1].kill()
        with cluster[2].connect(timeout_s=60 * SLOW) as other:
            equal([("7", "old")], [tuple(row) for row in other.query("SELECT * FROM stone").rows])
        cluster[1].start().await_serving()
        until("the rows are swept", lambda: metric(cluster[1], "cairn_sql_swept_rows_total") == 1000, 60 * SLOW, 0.2)
        with cluster[1].connect(timeout_s=60 * SLOW) as again:
            equal([("7", "old")], [tuple(row) for row in again.query("SELECT * FROM stone").rows])
