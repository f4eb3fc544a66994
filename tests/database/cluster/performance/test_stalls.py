"""No request holds the event loop: a second client keeps getting answers, and timeouts and cancellation are obeyed.

Verdicts rest on processor time and on the order of events, so a busy machine does not change them.
"""
import contextlib
import os
import threading
from concurrent.futures import ThreadPoolExecutor

import limit_cases
from cairntest import pgwire
from cairntest.check import equal, fails, skip, soak, test, within
from cairntest.etcd_tools import Http
from cairntest.processes import SLOW, Cluster, until
from helpers import commit_loads
from helpers.nodes import check_iterations, loop_cpu_ms, metric

SAMPLE = ("a_join_of_64_tables", "an_in_list_of_50000_values", "regular_expressions_on_long_texts")
PATIENCE_S = 600


class Bystander(threading.Thread):
    """The second client: reads a row again and again."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.sql = node.connect(timeout_s=PATIENCE_S)
        self.sql.run("CREATE TABLE bystander (id int PRIMARY KEY); INSERT INTO bystander VALUES (1)")
        self.answers, self.problem, self.stopping = 0, None, threading.Event()

    def run(self):
        try:
            while not self.stopping.wait(0.02):
                equal("1", self.sql.query("SELECT id FROM bystander WHERE id = 1").value)
                self.answers += 1
        except (AssertionError, pgwire.PgError, pgwire.Lost, pgwire.Late) as problem:
            self.problem = problem


@contextlib.contextmanager
def watched(node, cpu_ms_max):
    """In the end, the second client still gets answers, and no iteration of the node's loop was long."""
    bystander = Bystander(node)
    bystander.start()
    yield
    answers = bystander.answers
    until("the second client gets one more answer", lambda: bystander.problem or bystander.answers > answers)
    bystander.stopping.set()
    bystander.join()
    equal(None, bystander.problem)
    check_iterations(node, cpu_ms_max)


@contextlib.contextmanager
def watched_node(cpu_ms_max=100):
    """A new node and a connection to it."""
    with Cluster(1, flags=["--sql-memory=4G"]) as cluster, cluster[1].connect(timeout_s=PATIENCE_S) as sql:
        with watched(cluster[1], cpu_ms_max):
            yield cluster[1], sql


def register(case):
    def run():
        with watched_node(case.cpu_ms_max) as (_, sql):
            case(sql)
    run.__name__ = f"the_loop_is_not_held_by_{case.__name__}"
    (test if case.__name__ in SAMPLE else soak("CLUSTER_LIMITS"))(run)


for each in limit_cases.CASES:
    register(each)

ENDLESS = {  # each would take seconds at least
    "planning": limit_cases.join_of_64(24),
    "a regular expression": "SELECT repeat('a', 100000) || 'cb' ~ '(?=a*b)a'",
    "empty scans": "SELECT count(*) FROM generate_series(1, 100000) g, "
                   "LATERAL (SELECT FROM t WHERE id = ANY (ARRAY(SELECT generate_series(g, g + 9999)))) s",
}


@test
def long_statements_obey_their_timeout():
    with watched_node() as (node, sql):
        sql.run("CREATE TABLE t (id int PRIMARY KEY); SET statement_timeout = 200")
        for name, text in ENDLESS.items():
            before_ms = loop_cpu_ms(node)
            fails("57014", lambda: sql.query(text), "statement timeout")
            used_ms = loop_cpu_ms(node) - before_ms
            assert used_ms < 700 * SLOW, f"{name} went on for {used_ms:.0f} ms of processor time"


@test
def long_statements_can_be_cancelled_by_a_second_client():
    with watched_node() as (node, sql), node.connect(timeout_s=PATIENCE_S) as other:
        sql.query("CREATE TABLE t (id int PRIMARY KEY)")
        cancel = f"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = {sql.pid} AND state = 'active'"
        for text in ENDLESS.values():
            with ThreadPoolExecutor(1) as pool:
                failure = pool.submit(fails, "57014", lambda: sql.query(text), "user request")
                until("the statement ends", lambda: failure.done() or other.query(cancel).rows, PATIENCE_S)
                failure.result()


@test
def a_timeout_frees_the_scan_thread():
    """The next scan needs the only thread, so the node's processor time includes what the filter has used."""
    def cpu_ms():
        with open(f"/proc/{cluster[1].process.pid}/stat") as stat:
            return 1000 * sum(map(int, stat.read().split()[13:15])) / os.sysconf("SC_CLK_TCK")
    if not os.path.exists("/proc/self/stat"):
        skip("it needs Linux")
    with Cluster(1, flags=["--scan-threads=1"]) as cluster:
        cluster.flags.append("--gateway")
        for node in cluster[1], cluster.add():
            with node.connect(timeout_s=PATIENCE_S) as sql:
                sql.run("CREATE TABLE IF NOT EXISTS t AS SELECT repeat('é', 100000) v; SET statement_timeout = 200")
                before_ms = cpu_ms()
                text = "SELECT count(*) FROM t WHERE btrim(v, repeat('ü', 9999) || 'é') = ''"
                fails("57014", lambda: sql.query(text))
                sql.query("RESET statement_timeout")
                equal("1", sql.query("SELECT count(*) FROM t WHERE v <> ''").value)
                assert cpu_ms() - before_ms < 700 * SLOW


@test
def the_loop_is_not_held_by_the_check_of_an_expensive_index():
    with watched_node() as (node, sql):
        sql.query("CREATE TABLE t AS SELECT g + 0.5 AS x FROM generate_series(1, 150) g")
        sql.query("CREATE INDEX ON t (length(translate(repeat(x::text, 100), repeat('abcdefghij', 30), '')))")
        within(node.cluster.cairn("check", deadline_s=PATIENCE_S)[1], "1 index")


@test
def the_loop_is_not_held_by_an_expensive_constant_in_a_descriptor():
    with watched_node() as (node, sql):
        length = "length(btrim(repeat('é', 4000) || 'abc', repeat('ü', 4000) || 'é'))"
        sql.query(f"CREATE TABLE t (x int CHECK (x = {length}))")
        sql.query("INSERT INTO t VALUES (3)")
        fails("23514", lambda: sql.query("INSERT INTO t VALUES (4)"))


@test
def the_loop_is_not_held_by_trimming_many_bytes():
    with watched_node() as (_, sql):
        text = "SELECT btrim((repeat('b', 500000) || 'cab')::bytea, (repeat('a', 500000) || 'b')::bytea)"
        equal(r"\x63", sql.query(text).value)


@test
def a_suspended_planner_survives_new_statistics_and_the_loss_of_its_table():
    with watched_node() as (node, sql), node.connect(timeout_s=PATIENCE_S) as other:
        limit_cases.fill(sql, 100)
        sql.query("ANALYZE t")
        state = f"SELECT state FROM pg_stat_activity WHERE pid = {sql.pid}"
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(sql.query, limit_cases.join_of_64(4))
            until("it is being planned", lambda: answer.done() or other.query(state).value == "active", PATIENCE_S)
            for change in ("DELETE FROM t WHERE id > 1", "ANALYZE t", "CREATE INDEX ON t (v)", "DROP TABLE t"):
                other.query(change)
            if answer.exception():
                fails("42P01", answer.result)
            else:  # it ran before the DROP
                assert answer.result().value in ("100", "1")


@soak("CLUSTER_LIMITS")
def commits_with_130000_reads_in_one_range():
    commit_loads.measure(nodes=1, rows=130_000, ranges=1)


@soak("CLUSTER_LIMITS")
def commits_with_130000_reads_on_three_nodes():
    commit_loads.measure(nodes=3, rows=130_000, ranges=4)


@soak("CLUSTER_STRICT")
def commits_with_1300000_reads_in_13_ranges():
    commit_loads.measure(nodes=1, rows=1_300_000, ranges=13)


@soak("CLUSTER_LIMITS")
def a_new_leader_restores_a_large_prepare_without_holding_the_loop():
    """The node is killed when a commit of 64 MiB has been prepared in part."""
    with Cluster(1, flags=["--sql-memory=4G"]) as cluster, cluster[1].connect(timeout_s=PATIENCE_S) as sql:
        node = cluster[1]
        limit_cases.fill(sql, 0)
        sql.run("BEGIN; INSERT INTO t SELECT g, g FROM generate_series(1, 430000) g")
        goal = metric(node, "cairn_raft_applied_total") + 55  # of 64 pieces
        sql.send(pgwire.message(b"Q", b"COMMIT\0"))
        until("most pieces are prepared", lambda: metric(node, "cairn_raft_applied_total") >= goal, PATIENCE_S, 0)
        node.kill()
        with node.start().await_serving().connect(timeout_s=PATIENCE_S) as again:
            rows = until("an answer", lambda: again.query("SELECT count(*) FROM t").value, PATIENCE_S)
            assert rows in ("0", "430000"), rows
        check_iterations(node, 100)


@soak("CLUSTER_LIMITS")
def etcd_leases_500000_are_granted_listed_and_loaded_by_a_new_leader():
    with Cluster(1) as cluster:
        node = cluster[1]
        with watched(node, 150):
            limit_cases.grant_all_leases(node.port)
        node.kill()
        node.start().await_serving(PATIENCE_S)
        until("the last lease is known",
              lambda: Http(node.port).call("lease/timetolive", ID=500_000).get("grantedTTL") == "86400", PATIENCE_S)
        check_iterations(node, 300)
