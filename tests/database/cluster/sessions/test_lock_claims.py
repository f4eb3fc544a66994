"""Splits and merges fail no holder of a row lock, but a lock that was lost still fails its commit."""
import contextlib

from cairntest.check import equal, fails, slow, test
from cairntest.processes import Cluster, until


@contextlib.contextmanager
def seats(has_gateway):
    """A gateway has no replicas, so it hears of a split only if it asks the wrong range."""
    with Cluster(1) as cluster:
        if has_gateway:
            cluster.flags.append("--gateway")
        with (cluster.add() if has_gateway else cluster[1]).connect() as sql:
            sql.query("CREATE TABLE seat (id int PRIMARY KEY, taken bool)")
            sql.query("INSERT INTO seat SELECT i, false FROM generate_series(1, 100) i")
            table = sql.query("SELECT relfilenode FROM pg_class WHERE relname = 'seat'").value
            yield cluster, sql, f"/{table}/1/50"


def split(cluster, key):
    until("a split", lambda: cluster.cairn("range", "split", key)[0] == 0)


def merge(cluster):
    left, right = cluster.ranges()[-2:]
    until("a merge", lambda: cluster.cairn("range", "merge", left["range"], right["range"])[0] == 0)


def split_and_merge_under_locks(has_gateway):
    with seats(has_gateway) as (cluster, sql, key):
        for taken, statement in (("0", "SELECT FROM seat WHERE id = {} FOR SHARE"),
                                 ("0", "SELECT FROM seat WHERE id BETWEEN {0} AND {0} + 1 FOR UPDATE"),
                                 ("2", "UPDATE seat SET taken = true WHERE id = {}")):
            sql.run("BEGIN ISOLATION LEVEL READ COMMITTED;" + statement.format(1))
            split(cluster, key)
            merge(cluster)
            sql.query(statement.format(90))
            equal("COMMIT", sql.query("COMMIT").tag)
            equal(taken, sql.query("SELECT count(*) FROM seat WHERE taken").value)


@test
def a_split_and_a_merge_fail_no_holder():
    split_and_merge_under_locks(has_gateway=False)


@slow
def a_split_and_a_merge_fail_no_holder_on_a_gateway():
    split_and_merge_under_locks(has_gateway=True)


@slow
def a_gateway_that_has_not_heard_of_a_split_locks_on_both_sides():
    with seats(has_gateway=True) as (cluster, sql, key):
        sql.run("BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE seat SET taken = true WHERE id = 90")
        split(cluster, key)
        sql.query("UPDATE seat SET taken = true WHERE id = 1")
        equal("COMMIT", sql.query("COMMIT").tag)


@slow
def later_locks_do_not_hide_one_that_was_lost():
    with seats(has_gateway=True) as (cluster, sql, _):
        sql.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM seat WHERE id = 70 FOR UPDATE")
        cluster[1].kill()
        cluster.flags.remove("--gateway")
        cluster[1].start().await_serving()
        sql.query("SELECT FROM seat WHERE id IN (60, 90) FOR UPDATE")
        fails("40001", lambda: sql.query("COMMIT"), "lock was lost")
