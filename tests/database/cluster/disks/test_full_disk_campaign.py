"""The disks fill up at a random moment of some work, on one node and on three; then the runbook is followed.

Runs when CLUSTER_FULL_DISK_ROUNDS gives the number of rounds. CLUSTER_SEED repeats the random choices.
"""
import contextlib
import glob
import itertools
import os
import random
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire, processes
from cairntest.check import equal, say, soak
from cairntest.processes import SLOW, until
from helpers.full_disk import (MIB, RANDOM_KB, RESERVE_MIB, Ballast, accepts_writes, disk_full, in_a_namespace,
                               ledger_is_intact, run, running_jobs)

ROUNDS = int(os.environ.get("CLUSTER_FULL_DISK_ROUNDS", "2"))
SEED = int(os.environ.get("CLUSTER_SEED", random.randrange(10 ** 6)))
ORDERS, SCRATCH = 15_000, 30_000  # rows of 1 kB
STEP_MIB = 8  # well below what the removal of the scratch table frees
WAIT_S = 150 * SLOW
OUTCOME_UNKNOWN = ("40003", "57P03", "lost")
# A statement, and a query that is true if it has taken effect and false if it has not.
WORK = {
    "load": (f"CREATE TABLE copy AS SELECT *, {RANDOM_KB} AS more FROM orders",
             "SELECT to_regclass('copy') IS NOT NULL"),
    "index": ("CREATE INDEX orders_body ON orders (body)", "SELECT to_regclass('orders_body') IS NOT NULL"),
    "constraint": ("ALTER TABLE orders ADD CONSTRAINT once UNIQUE (body)", "SELECT to_regclass('once') IS NOT NULL"),
    "rewrite": ("ALTER TABLE orders ALTER id TYPE int8", "SELECT pg_typeof(id) = 'int8'::regtype FROM orders LIMIT 1"),
    "writes": ("UPDATE orders SET body = body || '.' WHERE id <= 5000",
               "SELECT bool_or(body LIKE '%.') FROM orders"),
}
REMEDIES = (("TRUNCATE scratch", "cairn"), ("DROP TABLE scratch", "cairn"), ("DROP DATABASE staging", "staging"))


def outcome_of(node, statement):
    try:
        run(node, statement, 4 * WAIT_S)
        return "done"
    except pgwire.PgError as error:
        return error.sqlstate
    except pgwire.Lost:
        return "lost"


def write_until(stopping, nodes, acknowledged):
    for key, node in zip(itertools.count(1), itertools.cycle(nodes)):
        if stopping.wait(0.05):
            return
        with contextlib.suppress(pgwire.PgError, pgwire.Lost, pgwire.Late):
            run(node, f"INSERT INTO big VALUES ({key}, 'row')", 10 * SLOW)
            acknowledged.add(key)


def take_space(cluster, ballasts):
    """Takes a little more from each node that still has room to write. True if none has."""
    states = [row["state"] for row in cluster.status_table(0)]
    for node, ballast, state in zip(cluster.nodes, ballasts, states):
        if state == "up":
            free_mib = shutil.disk_usage(ballast.path).free // MIB
            ballast.leave(min(free_mib - STEP_MIB, RESERVE_MIB + table_mib(node)))
    return len(states) == len(cluster.nodes) and "up" not in states


def table_mib(node):
    with contextlib.suppress(FileNotFoundError):  # compacted meanwhile
        return sum(map(os.path.getsize, glob.glob(f"{node.data}/engine/*.sst"))) // MIB
    return table_mib(node)


def exhaust_disks(disks):
    """Another program takes the reserve too, until the operator frees that space."""
    directories = [f"{disk}/other" for disk in disks]
    for directory in directories:
        os.mkdir(directory)
    ballasts = [Ballast(directory) for directory in directories]
    for ballast in ballasts:
        ballast.top_up()
    time.sleep(3)
    for ballast in ballasts:
        ballast.drop()


def prepare(node, database):
    run(node, "CREATE DATABASE staging")
    for table, rows, place in (("orders", ORDERS, "cairn"), ("scratch", SCRATCH, database)):
        run(node, f"CREATE EXTENSION IF NOT EXISTS pgcrypto; CREATE TABLE {table} (id int PRIMARY KEY, body text);"
                  f"INSERT INTO {table} SELECT g, {RANDOM_KB} FROM generate_series(1, {rows}) g", database=place)


def fill_during_work(cluster, disks, prng, session, mishap):
    time.sleep(prng.uniform(0, 0.3) * prng.choice((0, 1, 4)))
    ballasts = [Ballast(disk) for disk in disks]
    for node, ballast in zip(cluster.nodes, ballasts):
        ballast.leave(RESERVE_MIB + table_mib(node))
    until("the disks are full", lambda: take_space(cluster, ballasts), WAIT_S, 1.5)
    if mishap == "restart":
        cluster.nodes[-1].kill()
        cluster.nodes[-1].start().await_serving()
    elif mishap == "cancel":
        for job in running_jobs(cluster[1]):
            outcome = outcome_of(cluster[1], f"CANCEL JOB {job}")
            assert outcome in ("done", "55000"), f"CANCEL JOB: {outcome}"
    elif mishap == "exhaust":
        exhaust_disks(disks)
    until("the work has ended",
          lambda: take_space(cluster, ballasts) and session.done() and not running_jobs(cluster[1]), WAIT_S, 1.5)


def verify(cluster, acknowledged, outcome, has_taken_effect):
    for node in cluster.nodes:
        ledger_is_intact(node)
    stored = {int(row[0]) for row in run(cluster[1], "SELECT id FROM big").rows}
    equal(set(), acknowledged - stored, "acknowledged rows that are missing")
    equal(str(ORDERS), run(cluster[1], "SELECT count(*) FROM orders WHERE length(body) >= 1000").value)
    if outcome not in OUTCOME_UNKNOWN:
        assert outcome in ("done", "53100", "57014"), outcome
        equal("t" if outcome == "done" else "f", run(cluster[1], has_taken_effect).value, f"after {outcome}")
    code, text = cluster.cairn("check", deadline_s=WAIT_S)
    equal(0, code, text)


def run_round(cluster, disks, prng, work):
    statement, has_taken_effect = WORK[work]
    remedy, database = prng.choice(REMEDIES)
    mishap = prng.choice(("none", "none", "restart", "cancel", "exhaust"))
    say(f"{len(disks)} nodes, work: {work}, mishap: {mishap}, remedy: {remedy}")
    prepare(cluster[1], database)
    stopping, acknowledged = threading.Event(), set()
    with ThreadPoolExecutor(2) as pool:
        try:
            writer = pool.submit(write_until, stopping, cluster.nodes, acknowledged)
            session = pool.submit(outcome_of, cluster.nodes[-1], statement)
            fill_during_work(cluster, disks, prng, session, mishap)
            run(cluster[1], remedy)
            began = time.monotonic()
            until("writes resume", lambda: all(map(accepts_writes, cluster.nodes)), WAIT_S, 0.5)
        except BaseException:
            cluster.kill_all()  # ends a statement that hangs
            raise
        finally:
            stopping.set()
    writer.result()
    say(f"  {session.result()}; writes resume after {time.monotonic() - began:.0f} s")
    verify(cluster, acknowledged, session.result(), has_taken_effect)


@soak("CLUSTER_FULL_DISK_ROUNDS")
def the_runbook_frees_disks_that_fill_up_at_any_moment():
    if processes.mount_small(1) is None:
        return in_a_namespace("the_runbook_frees_disks_that_fill_up_at_any_moment", ROUNDS * 4 * WAIT_S)
    say(f"CLUSTER_SEED={SEED}")
    prng = random.Random(SEED)
    works = itertools.cycle(prng.sample(sorted(WORK), len(WORK)))
    for nodes, work in itertools.islice(zip(itertools.cycle((1, 3)), works), ROUNDS):
        disk_full([512] * nodes, lambda cluster, disks: run_round(cluster, disks, prng, work), ["--retention=10s"])
        processes.clean_up()  # the disks are in memory
