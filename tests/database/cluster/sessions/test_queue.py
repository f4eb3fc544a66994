"""A job queue and hot counters on three nodes. Scans stay exact while ranges split, merge and change leaders."""
import time

from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import SLOW, Cluster, until
from cairntest.workload import NOT_DONE, UNKNOWN, Client
from helpers.failover import Books

JOBS, COUNTERS, PRIORITIES = 30, 10, 3
SCHEMA = f"""
    CREATE TABLE jobs (priority int, id bigserial, generation int, PRIMARY KEY (priority, id));
    CREATE TABLE counters (id int PRIMARY KEY, done int);
    INSERT INTO jobs (priority, generation) SELECT n % {PRIORITIES}, 0 FROM generate_series(1, {JOBS}) n;
    INSERT INTO counters SELECT generate_series(1, {COUNTERS}), 0"""


class Worker(Client):
    """Replaces a job by its successor and counts it, in one transaction over several ranges."""

    def step(self):
        try:
            self.do_job()
        except pgwire.PgError as error:  # row locks are lost when the leader changes
            if error.sqlstate not in NOT_DONE + UNKNOWN:
                raise
            return False
        return True

    def do_job(self):
        order = self.random.choice(("priority, id", "priority DESC, id DESC"))
        self.connection.query(f"""
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
            WITH head AS (SELECT priority, id FROM jobs ORDER BY {order} LIMIT 1 FOR UPDATE SKIP LOCKED),
                 old AS (DELETE FROM jobs WHERE priority = (SELECT priority FROM head) AND id = (SELECT id FROM head)
                         RETURNING generation)
            INSERT INTO jobs (priority, generation) SELECT {self.random.randrange(PRIORITIES)}, generation + 1 FROM old;
            UPDATE counters SET done = done + 1 WHERE id = {self.random.randint(1, COUNTERS)}""")


class Auditor(Client):
    def step(self):
        way = self.random.choice(("ASC", "DESC"))
        jobs = f"SELECT 1, generation FROM jobs ORDER BY priority {way}, id {way}"
        jobs = self.random.choice((jobs, "SELECT count(*), sum(generation) FROM jobs"))
        rows = self.connection.query(f"({jobs}) UNION ALL (SELECT 0, -done FROM counters ORDER BY id {way})").rows
        equal([JOBS, 0], [sum(map(int, column)) for column in zip(*rows)], jobs)
        time.sleep(0.005)
        return True


def await_jobs(sql, books, count):
    def done():
        return int(sql.query("SELECT sum(done) FROM counters").value)
    goal = done() + count
    until("more jobs are done", lambda: books.problems or done() >= goal, 60 * SLOW)
    equal([], books.problems[:5])


@test
def every_snapshot_of_a_queue_has_all_jobs_through_splits_merges_and_transfers():
    with Cluster() as cluster, cluster[1].connect() as sql:
        def change(*words):
            until(words[0], lambda: cluster.cairn("range", *words)[0] == 0)
            await_jobs(sql, books, 60)
        sql.query(SCHEMA)
        table = sql.query("SELECT ('jobs'::regclass::int - 16384) / 256").value
        books = Books()
        try:
            for node in cluster.nodes:
                Worker(books, [node], node.number).start()
            Auditor(books, [cluster[2]], 0).start()
            await_jobs(sql, books, 60)
            change("split", f"/{table}/1/2")
            change("split", f"/{table}/1/1")
            left, right = (row["range"] for row in cluster.ranges()[-3:-1])
            change("transfer", left, 2, "--force")
            change("transfer", left, 1, "--force")
            change("merge", left, right)
        finally:
            books.stopping.set()
