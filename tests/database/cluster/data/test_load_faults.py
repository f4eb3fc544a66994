"""A load, ADD PRIMARY KEY and two online index builds on RocksDB, with a node killed during each; then `cairn check`.

Runs when CLUSTER_LOAD_ROUNDS gives the number of rounds. CLUSTER_SEED repeats the choice of victims and writes.
"""
import contextlib
import os
import random
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, say, slow, within
from cairntest.processes import SLOW, Cluster, until
from helpers.nodes import metric

ROUNDS = int(os.environ.get("CLUSTER_LOAD_ROUNDS", "1"))
SEED = int(os.environ.get("CLUSTER_SEED", random.randrange(10 ** 6)))
ROWS = 60_000
TIMEOUT_S = 300 * SLOW
RETRYABLE = ("40001", "40003", "57P03")
LOAD = ("TRUNCATE t; INSERT INTO t SELECT g, g * 7919 % 10007, md5(g::text), repeat('x', 100) "
        f"FROM generate_series(1, {ROWS}) g")


def query(node, sql):
    with node.connect(timeout_s=TIMEOUT_S) as connection:
        return connection.query(sql)


def run_with_retries(node, script):
    def succeeds():
        try:
            with node.connect(timeout_s=TIMEOUT_S) as connection:
                connection.run(script)
            return True
        except pgwire.PgError as error:
            if error.sqlstate != "40001":
                raise
            return False
    until(script, succeeds, TIMEOUT_S)


def restart(node):
    node.kill()
    node.start().await_serving()


def load_and_kill(pool, gateway, victim, script):
    """Kills another node once some portions are committed."""
    commits = metric(gateway, "cairn_txn_commits_total")
    statement = pool.submit(run_with_retries, gateway, script)
    until("portions are committed",
          lambda: statement.done() or metric(gateway, "cairn_txn_commits_total") >= commits + 3, TIMEOUT_S)
    say(f"node {victim.number} is killed {'after' if statement.done() else 'during'} {script[:30]}")
    restart(victim)
    statement.result()


def build_and_kill(pool, builder, observer, victim, name, statement):
    """Kills any node once the build writes its sorted entries. The job outlives its session."""
    def job():
        with contextlib.suppress(pgwire.PgError):
            return next((row for row in query(observer, "SHOW JOBS").rows if name in row[1]), None)

    def has_sorted():
        row = job()
        return row and int(row[2]) > ROWS // 2 + 10_000  # reading counts half
    session = pool.submit(query, builder, statement)
    until("the sorted part of the build", has_sorted, TIMEOUT_S)
    say(f"node {victim.number} is killed; the job on node {builder.number} is {job()}")
    restart(victim)
    with contextlib.suppress(pgwire.Lost, pgwire.PgError):
        session.result()
    until("the index is built", lambda: (row := job()) and row[3] == "done", TIMEOUT_S, 0.2)


def write_until(stopping, node, prng):
    """Changes both indexed columns, and deletes and inserts rows. Returns the number of commits."""
    commits = 0
    while not stopping.wait(0.02):
        row = prng.randint(1, ROWS)
        try:
            query(node, prng.choice((
                f"UPDATE t SET k = k + 1, token = md5(token) || id WHERE id = {row}",
                f"DELETE FROM t WHERE id = {row}",
                f"INSERT INTO t VALUES ({ROWS + row}, {row}, 'new {row}') ON CONFLICT DO NOTHING")))
            commits += 1
        except pgwire.PgError as error:
            if error.sqlstate not in RETRYABLE:
                raise
        except (pgwire.Lost, OSError):  # its node is the victim
            pass
    return commits


def one_round(prng):
    cluster = Cluster()
    cluster.flags += ["--engine=rocksdb", "--range-size=8M"]
    with cluster, ThreadPoolExecutor(3) as pool:
        gateway, *others = prng.sample(cluster.nodes, 3)
        query(gateway, "CREATE TABLE t (id bigint NOT NULL, k int, token text, body text)")
        for script in (LOAD, "ALTER TABLE t ADD PRIMARY KEY (id)"):
            load_and_kill(pool, gateway, prng.choice(others), script)
            equal((str(ROWS), str(ROWS * (ROWS + 1) // 2)),
                  tuple(query(gateway, "SELECT count(*), sum(id) FROM t").rows[0]))
        assert metric(gateway, "cairn_raft_ingested_bytes_total") > 0
        stopping = threading.Event()
        writers = [pool.submit(write_until, stopping, node, random.Random(prng.random())) for node in others]
        try:
            build_and_kill(pool, gateway, others[0], others[1], "t_k", "CREATE INDEX t_k ON t (k)")
            build_and_kill(pool, gateway, others[0], gateway, "t_token", "CREATE UNIQUE INDEX t_token ON t (token)")
        finally:
            stopping.set()
        commits = sum(writer.result() for writer in writers)
        assert commits > 0
        cluster.await_converged()
        status, text = cluster.cairn("check", deadline_s=TIMEOUT_S)
        equal(0, status, text)
        within(text, "2 indexes", "no differences found")
        say(f"clean after {commits} concurrent commits")
    shutil.rmtree(cluster.directory)


@slow
def loads_and_index_builds_survive_killed_nodes():
    for seed in range(SEED, SEED + ROUNDS):
        say(f"CLUSTER_SEED={seed}")
        one_round(random.Random(seed))
