"""LISTEN and NOTIFY across real nodes. CLUSTER_LOCKS_REFERENCE=1 checks the expected notifications on PostgreSQL."""
import os
import statistics
import tempfile
import threading
import time

from cairntest import pgwire
from cairntest.check import equal, fails, python_with, say, soak, test, within
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, Cluster, run_program


def farewell(connection):
    """The SQLSTATE with which the server ends a listener that does not ask for anything."""
    try:
        connection.await_notifications(float("inf"))
    except pgwire.Lost as lost:
        return lost.error.sqlstate


def converse(listener, sender):
    """What the listener has received after each step. A step that sends nothing is followed by one that does."""
    seen = []

    def note(count):
        listener.await_notifications(count)
        seen.append([(pid == sender.pid, channel, payload) for pid, channel, payload in listener.notifications])
        listener.notifications.clear()

    sender.run("NOTIFY a, 'too early'")
    listener.run("BEGIN; NOTIFY a, 'own'; LISTEN a; LISTEN b; COMMIT")
    note(0)
    sender.run("BEGIN; NOTIFY a, '1'; NOTIFY b, '1'; NOTIFY c; NOTIFY a, '1';"
               "SAVEPOINT s; NOTIFY a, '2'; NOTIFY a, '3'; ROLLBACK TO s; NOTIFY a, '3'; COMMIT")
    note(3)
    fails("22012", lambda: sender.run("NOTIFY a, 'failed'; SELECT 1 / 0"))
    sender.prepare("send", "SELECT pg_notify($1, $2)")
    sender.execute("send", "b", "x" * 7999)
    sender.execute("send", "a", None)
    note(2)
    listener.run("BEGIN")
    sender.run("NOTIFY a, 'waits'")
    listener.run("SELECT pg_sleep(0.1)")
    note(0)
    listener.run("ROLLBACK")
    note(1)
    listener.run("UNLISTEN a; SET client_encoding = 'LATIN1'")
    sender.run("NOTIFY a, 'unwanted'; NOTIFY b, 'née'")
    note(1)
    listener.query("SELECT pg_notify('b', $1)", "own")
    note(0)
    return seen


def run_drivers(listener_port, sender_port):
    client = os.path.join(ROOT, "tests/database/cluster/client_notify.py")
    code, text = run_program([python_with("asyncpg", "psycopg2"), client, str(listener_port), str(sender_port)])
    equal(0, code, text)
    return text


def expect_conversation(listener, sender, listener_port, sender_port):
    equal([[(False, "a", "own")], [(True, "a", "1"), (True, "b", "1"), (True, "a", "3")],
           [(True, "b", "x" * 7999), (True, "a", "")], [], [(True, "a", "waits")], [(True, "b", r"n\xe9e")],
           [(False, "b", "own")]], converse(listener, sender))
    equal([str([("jobs", "it's", True), ("jobs", "née", True)]), str([("Jobs", "1"), ("Jobs", "3"), ("Jobs", "end")])],
          run_drivers(listener_port, sender_port).splitlines())


@soak("CLUSTER_LOCKS_REFERENCE")
def postgresql_sends_the_expected_notifications():
    with Postgres() as postgres, postgres.connect() as listener, postgres.connect() as sender:
        expect_conversation(listener, sender, postgres.port, postgres.port)


@test
def notifications_between_nodes_equal_those_of_postgresql():
    with Cluster() as cluster, cluster[1].connect() as listener, cluster[2].connect() as sender:
        expect_conversation(listener, sender, cluster[3].port, cluster[1].port)
        listener.notifications.clear()
        sender.run("CREATE DATABASE other")
        with cluster[1].connect(database="other") as stranger:
            stranger.run("NOTIFY b, 'another database'")
        sender.run("NOTIFY b, 'this one'")
        equal(["this one"], listener.await_notifications(1))
        delays = []
        for count in range(2, 22):
            start = time.monotonic()
            sender.run("NOTIFY b")
            listener.await_notifications(count)
            delays.append(1000 * (time.monotonic() - start))
            time.sleep(0.02)
        say(f"delay between nodes: median {statistics.median(delays):.1f} ms, at most {max(delays):.1f} ms")


@test
def listeners_miss_nothing_while_the_leader_is_killed():
    with Cluster() as cluster:
        leader = cluster.leader()
        others = [cluster[number] for number in (1, 2, 3) if cluster[number] is not leader]
        listeners = [node.connect() for node in others]
        listeners[0].run("CREATE TABLE counter (id int PRIMARY KEY, n int); INSERT INTO counter VALUES (1, 0)")
        for listener in listeners:
            listener.run("LISTEN c")

        def write(node):
            with node.connect() as sql:
                for _ in range(100):
                    try:
                        sql.run("UPDATE counter SET n = n + 1 RETURNING pg_notify('c', n::text)")
                    except pgwire.PgError as error:
                        within("40001 40003", error.sqlstate)

        writers = [threading.Thread(target=write, args=(node,)) for node in others]
        for writer in writers:
            writer.start()
        listeners[0].await_notifications(20)
        leader.kill()
        for writer in writers:
            writer.join()
        last = listeners[0].query("UPDATE counter SET n = n + 1 RETURNING n, pg_notify('c', n::text)")
        committed = int(last.rows[0][0])
        assert committed > 150, committed
        for listener in listeners:
            equal([str(n + 1) for n in range(committed)], listener.await_notifications(committed))
            listener.close()


@test
def a_listener_whose_encoding_lacks_a_character_is_disconnected():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sender:
        listener = cluster[1].connect()
        listener.run("SET client_encoding = LATIN1; LISTEN price")
        sender.run("NOTIFY price, '5 dollars'; NOTIFY price, '5 €'")
        equal(("22P05", 1), (farewell(listener), len(listener.notifications)))
        listener.close()


@test
def limits_fail_the_sender_or_disconnect_the_stuck_listener():
    send = "SELECT count(pg_notify('c', lpad(i::text, 7000, '{}'))) FROM generate_series(1, {}) i"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sender, cluster[1].connect() as reader:
        stuck = cluster[1].connect()
        stuck.run("LISTEN c; COMMIT; BEGIN")
        reader.run("LISTEN c")
        fails("54000", lambda: sender.run(send.format("x", 1200)))
        for turn, letter in enumerate("abc"):
            sender.run(send.format(letter, 1000))
            equal(letter, reader.await_notifications(1000 * (turn + 1))[1000 * turn][0])
        equal(("54000", []), (farewell(stuck), stuck.notifications))
        stuck.close()
        fails("54000", lambda: sender.run("".join(f"LISTEN c{i};" for i in range(4001))))
        equal([], sender.query("SELECT pg_listening_channels()").rows)
        fails("25006", lambda: sender.run("BEGIN AS OF SYSTEM TIME '-1ms'; NOTIFY c"))
        sender.run("ROLLBACK")
        fails("25001", lambda: sender.run("NOTIFY c; SELECT 1 FROM pg_class AS OF SYSTEM TIME '-1ms'"))


@test
def notifications_appear_in_no_feed_or_restore():
    with tempfile.TemporaryDirectory() as backups:
        with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
            sql.run("CREATE TABLE t (id int PRIMARY KEY)")
            sql.run("CREATE FEED f FOR t")
            for row in (1, 2):
                sql.run(f"INSERT INTO t VALUES ({row}); NOTIFY c, 'old'")
                code, text = cluster.cairn("backup", f"--to={backups}")
                equal(0, code, text)
            equal(2, sum('"row"' in row[0] for row in sql.query("READ FEED f").rows))
            equal(0, cluster.cairn("check")[0])
        with Cluster(nodes=1) as cluster:
            code, text = cluster.cairn("restore", f"--from={backups}")
            equal(0, code, text)
            with cluster[1].connect() as sql:
                equal("2", sql.query("SELECT count(*) FROM t").value)
                sql.run("LISTEN c; NOTIFY c, 'new'")
                equal(["new"], sql.await_notifications(1))
