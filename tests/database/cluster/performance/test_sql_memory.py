"""Many clients with large rows: the node stays within its memory, and an administrator can still end their sessions."""
import contextlib
import select
import sys

from cairntest import pgwire
from cairntest.check import equal, fails, say, skip, slow, test, within
from cairntest.processes import SLOW, Cluster, until
from helpers.nodes import peak_mb

FIRST_TABLE = 101
TIMEOUT_S = 300
TIMEOUTS = {"timeout_s": TIMEOUT_S, "connect_timeout_s": TIMEOUT_S}
END_CLIENTS = "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE application_name = 'stalled'"
WAITING = "SELECT pid FROM pg_stat_activity WHERE wait_event_type IN ('Lock', 'Timeout')"


def all_are_answered_or_wait(clients, admin):
    waiting = {int(row[0]) for row in admin.query(WAITING).rows}
    return all(client.pid in waiting or select.select([client.socket], [], [], 0)[0] for client in clients)


@contextlib.contextmanager
def stalled_clients(node, count, text, user="cairn"):
    """They send the statement at once, and never read. Afterwards, a new session ends them."""
    clients = [node.connect(user=user, application_name="stalled", **TIMEOUTS) for _ in range(count)]
    with node.connect(**TIMEOUTS) as admin:
        for client in clients:
            client.send(pgwire.message(b"Q", text.encode() + b"\0"))
        until("the clients stall", lambda: all_are_answered_or_wait(clients, admin), TIMEOUT_S, 0.2)
    yield
    with node.connect(**TIMEOUTS) as admin:
        equal(str(count), admin.query(END_CLIENTS).value)
        until("they are gone", lambda: admin.query(END_CLIENTS).value == "0", TIMEOUT_S)
    for client in clients:
        client.close(politely=False)


@test
def an_administrator_ends_the_sessions_that_have_used_up_the_memory():
    with Cluster(1, flags=["--sql-memory=64M"]) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE ROLE app LOGIN")
        large = "SELECT length(repeat('x', 9000000 + g)) FROM generate_series(0, 0) g"
        for user in "app", "cairn":
            with cluster[1].connect(user=user) as other:
                with stalled_clients(cluster[1], 20, "SELECT repeat('x', 7000000)", user):
                    fails("53200", lambda: other.query(large))
                    if user == "app":
                        equal("9000000", sql.query(large).value)
                equal("9000000", other.query(large).value)


@slow
def wide_reads_stay_within_the_documented_memory():
    if sys.platform != "linux" or SLOW > 1:
        skip("it needs Linux, and nodes without a sanitizer")
    for text in ("SELECT v FROM t WHERE id = 1",
                 "SELECT v FROM t",
                 "SELECT v FROM t WHERE v <> ''",
                 "SELECT id, pg_sleep(1000) FROM t",
                 "BEGIN; SELECT id FROM t WHERE id = 1",
                 "BEGIN; SELECT id FROM t WHERE id = 1 FOR UPDATE"):
        with Cluster(1, flags=["--cache=32M", "--sql-memory=128M", "--scan-threads=2"]) as cluster:
            with cluster[1].connect(**TIMEOUTS) as sql:
                sql.run("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, repeat('x', 8000000))")
                with stalled_clients(cluster[1], 120, text):
                    equal("1", sql.query("SELECT 1").value)
                equal(8000000, len(sql.query("SELECT v FROM t").value))
                say(f"{peak_mb(cluster[1])} MB: {text}")
                assert peak_mb(cluster[1]) <= 32 + 128 + 256 + 2 * 64 + 200, text


@slow
def the_index_check_takes_smaller_pages_if_the_rows_of_many_ranges_do_not_fit():
    with Cluster(1, flags=["--sql-memory=64M"]) as cluster, cluster[1].connect(**TIMEOUTS) as sql:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE, v text)")
        for first in range(0, 1000, 25):
            if first % 250 == 125:
                equal(0, cluster.cairn("range", "split", f"/{FIRST_TABLE}/1/{first}")[0])
            sql.query(f"INSERT INTO t SELECT g, g, repeat('x', 80000) FROM generate_series({first}, {first + 24}) g")
        within(cluster.cairn("check", deadline_s=TIMEOUT_S)[1], "1 index", "no differences found")


@test
def a_failed_transaction_can_roll_back_when_its_writes_have_filled_the_node():
    insert = "INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, {})"
    with Cluster(1, flags=["--sql-memory=32M"]) as cluster, contextlib.ExitStack() as stack:
        last, *others = (stack.enter_context(cluster[1].connect(**TIMEOUTS)) for _ in range(4))
        last.query("CREATE TABLE t (v text)")
        for sql in others:
            sql.run(f"BEGIN; {insert.format(7000)}")
        last.run(f"BEGIN; {insert.format(1)}; SAVEPOINT s")
        fails("53200", lambda: last.query(insert.format(12000)))
        last.query("ROLLBACK TO s")
        last.query("COMMIT")
        equal("1", last.query("SELECT count(*) FROM t").value)
