"""Wall clocks that step under real nodes. tests/database/sim/nodes/test_sim_time.c has the other cases."""
import os
import platform
import re
import signal
import struct
import subprocess
import time
from datetime import datetime, timezone
from pathlib import Path

from cairntest.check import equal, fails, needs_linux, say, skip, slow, test, within
from cairntest.processes import COMPILER, Cluster, temporary_directory, until
from helpers.clients import CLUSTER_TESTS
from helpers.nodes import cairn

DAY_S = 86400


def cluster_with_movable_clocks(nodes):
    needs_linux("LD_PRELOAD")
    # A step that happens during an election may not be logged, so a busy machine must not cause one.
    cluster = Cluster(nodes=nodes, flags=["--min-election-timeout=2s"] if nodes > 1 else [])
    library = os.path.join(cluster.directory, "wall_clock.so")
    subprocess.run([*COMPILER, "-fPIC", "-shared", "-o", library,
                    Path(CLUSTER_TESTS, "wall_clock.c")], check=True)
    for node in cluster.nodes:
        offset = Path(f"{node.data}.offset")
        offset.write_bytes(bytes(16))
        node.start(env={**os.environ, "LD_PRELOAD": library, "WALL_CLOCK_OFFSET": str(offset),
                        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
                        + ":verify_asan_link_order=0"})
    return cluster


def set_clocks(nodes, offset_s):
    for node in nodes:
        with open(f"{node.data}.offset", "r+b") as file:
            file.write(struct.pack("q", offset_s))


def suspend(node, seconds):
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    with open(f"{node.data}.offset", "r+b") as file:
        file.write(struct.pack("qq", 0, seconds))
    node.process.send_signal(signal.SIGCONT)


def await_log(nodes, text, count=1):
    until(f"{text!r} is logged {count} times", lambda: sum(node.log_text().count(text) for node in nodes) >= count)


def write(sql, seconds):
    """Returns a time after the last commit and before any later one, and the rows at that time."""
    end, longest_s = time.monotonic() + seconds, 0.0
    while (began := time.monotonic()) < end:
        sql.query("INSERT INTO t DEFAULT VALUES")
        longest_s = max(longest_s, time.monotonic() - began)
        time.sleep(0.02)
    say(f"longest commit: {longest_s * 1000:.0f} ms")
    time.sleep(0.5)  # timestamps may be ahead by clock_bound
    moment = datetime.now(timezone.utc).isoformat(" ")
    time.sleep(0.5)
    return moment, sql.query("SELECT count(*) FROM t").value


def count_at(sql, moment):
    return sql.query(f"SELECT count(*) FROM t AS OF SYSTEM TIME '{moment}'").value


def expect_restore(backups, moment, rows):
    with Cluster(nodes=1) as target, target[1].connect() as sql:
        cairn(target, "restore", f"--from={backups}", f"--at={moment}")
        equal(rows, sql.query("SELECT count(*) FROM t").value)


def step_a_majority(nodes, load_s):
    backups = temporary_directory()
    with cluster_with_movable_clocks(nodes) as cluster, cluster[nodes].connect() as sql:
        sql.query("CREATE TABLE t (id int)")
        cairn(cluster, "backup", f"--to={backups}")
        before, rows_before = write(sql, 0.1)
        majority = cluster.nodes[:nodes // 2 + 1]
        set_clocks(majority, DAY_S)
        write(sql, load_s)
        await_log(cluster.nodes, "the cluster's time has stepped")
        during, _ = write(sql, 0.1)
        set_clocks(majority, 0)
        write(sql, load_s)
        await_log(cluster.nodes, "the cluster's time has stepped", 2)
        after, rows_after = write(sql, 0.1)
        sql.query("INSERT INTO t DEFAULT VALUES")

        equal(rows_after, until("the step has settled", lambda: count_at(sql, after)))
        equal(rows_before, count_at(sql, before))
        fails("55000", lambda: count_at(sql, during))
        cairn(cluster, "backup", f"--to={backups}")
        refusal = cairn(cluster, "restore", f"--from={backups}", f"--at={during}", status=1)
        within(refusal, "the cluster's clock has stepped")
        expect_restore(backups, after, rows_after)
        suggested = re.search(r"use --at=(\S+)", refusal)[1]
        expect_restore(backups, suggested, count_at(sql, suggested))


@test
def a_single_node_that_was_a_day_ahead_restores_the_right_rows_or_refuses():
    step_a_majority(nodes=1, load_s=0.1)


@test
def times_before_a_suspend_can_be_read_and_restored():
    if platform.system() != "Linux":
        skip("needs CLOCK_BOOTTIME")
    backups = temporary_directory()
    with cluster_with_movable_clocks(1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t (id int)")
        cairn(cluster, "backup", f"--to={backups}")
        moment, rows = write(sql, 0.1)
        suspend(cluster[1], DAY_S // 3)
        sql.query("INSERT INTO t DEFAULT VALUES")

        equal(rows, count_at(sql, moment))
        cairn(cluster, "backup", f"--to={backups}")
        expect_restore(backups, moment, rows)
        assert "has stepped" not in cluster[1].log_text()


@slow
def two_of_three_nodes_that_were_a_day_ahead_restore_the_right_rows_or_refuse():
    step_a_majority(nodes=3, load_s=2)


@slow
def a_wrong_clock_on_the_oracles_leader_is_logged_and_changes_nothing():
    backups = temporary_directory()
    with cluster_with_movable_clocks(3) as cluster:
        leader = cluster.clock_leader()
        with leader.connect() as sql:
            sql.query("CREATE TABLE t (id int)")
            cairn(cluster, "backup", f"--to={backups}")
            moments = []
            for offset_s in (DAY_S, -DAY_S, 0):
                set_clocks([leader], offset_s)
                moments.append(write(sql, 2))
                warning = f"node {leader.number} is {DAY_S} s {'ahead of' if offset_s > 0 else 'behind'}"
                until("the status shows it", lambda: (warning in cluster.cairn("status")[1]) == (offset_s != 0))
            await_log([leader], "wall clock differs from the cluster's time")
            cairn(cluster, "backup", f"--to={backups}")
            for moment, rows in moments:
                equal(rows, count_at(sql, moment))
                expect_restore(backups, moment, rows)
