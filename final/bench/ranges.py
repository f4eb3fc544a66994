#!/usr/bin/env tests/support/python
"""What ranges cost, on three nodes of this machine.

    make bench-ranges ARGS=commit     a commit in two ranges against one in a single range
    make bench-ranges ARGS=idle       5,000 idle ranges: memory, CPU, messages; then a scan, a commit, a death, a restart
    make bench-ranges ARGS=failover   5,000 idle ranges lose their leader: how long clients wait, and until all have a new one
    make bench-ranges ARGS=load       a table of 2 GB through psql, while another client writes to it
    make bench-ranges ARGS=bulk       one INSERT of 100,000 rows, and how long other clients wait meanwhile
    make bench-ranges ARGS=garbage    what remains of a million updates, and of a million deleted rows

--shrink=N divides the waits and the fixed numbers of rows by N, for a trial run.
"""
import argparse
import glob
import os
import random
import re
import statistics
import subprocess
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cairntest import pgwire
from cairntest.processes import Cluster, spawn, until

ROW_BYTES, ROWS_A_STATEMENT = 1024, 1000
RETENTION_S = 5  # in `garbage`
SPLITTERS, KEYS_A_COMMAND = 4, 250
WRITERS, WRITE_PAUSE_S = 8, 0.05  # in `failover`


def timed(action, *arguments):
    began = time.monotonic()
    action(*arguments)
    return time.monotonic() - began


def first_number(path, pattern=r"(\d+)"):
    with open(path, encoding="utf-8") as file:
        return int(re.search(pattern, file.read()).group(1))


def memory_kib(node):
    return first_number(f"/proc/{node.process.pid}/status", r"RssAnon:\s*(\d+)")


def cpu_s(node):
    return sum(map(first_number, glob.glob(f"/proc/{node.process.pid}/task/*/schedstat"))) / 1e9


def counter(cluster, name):
    pages = [urllib.request.urlopen(f"http://127.0.0.1:{node.port}/metrics").read().decode() for node in cluster.nodes]
    return sum(int(re.search(rf"^cairn_{name}_total (\d+)", page, re.M).group(1)) for page in pages)


def await_leaders_together(cluster, options):
    if options.shrink > 1:
        return cluster.clock_leader()
    until("leaders sit together", lambda: {row["leader"] for row in cluster.ranges()} == {str(cluster.clock_leader().number)}, 600, 1)
    return cluster.clock_leader()


def expect_rows(connection, count, condition="true"):
    found = connection.query(f"SELECT count(*) FROM t WHERE {condition}").value
    assert found == str(count), f"{found} rows instead of {count}"


def commit(cluster, options):
    border = 10 ** 9
    cluster.cairn("range", "split", f"/101/1/{border}")
    with await_leaders_together(cluster, options).connect() as connection:
        took = {1: [], border: []}
        run = 2 * (500 // options.shrink)
        for key in range(0, 40 * run, 2):
            distance = 1 if key // run % 2 else border  # in runs, so that each kind pays for what it leaves behind
            took[distance].append(timed(connection.query, f"INSERT INTO t VALUES ({key}, ''), ({key + distance}, '')"))
        expect_rows(connection, 40 * run)
    one, two = (statistics.median(times) * 1e6 for times in took.values())
    print(f"median of two rows in one range {one:.0f} us, in two ranges {two:.0f} us: {two / one:.2f} times")


def watch_idle(cluster, when, seconds):
    messages, before = counter(cluster, "raft_messages_sent"), [cpu_s(node) for node in cluster.nodes]
    time.sleep(seconds)
    shares = [f"{(cpu_s(node) - then) / seconds:.2%}" for node, then in zip(cluster.nodes, before)]
    messages = counter(cluster, "raft_messages_sent") - messages
    memory = [memory_kib(node) for node in cluster.nodes]
    print(f"{len(cluster.ranges())} ranges, {when}: {messages / seconds:.0f} messages a second, of a core {', '.join(shares)}, "
          f"memory {', '.join(f'{kib >> 10} MiB' for kib in memory)}")
    return memory


def split_rows(cluster, count):
    """Starts a range at each of the rows 3 to `count`. With the system range, that makes `count` ranges."""
    def split(keys):
        until("splits", lambda: cluster.cairn("range", "split", *(f"/101/1/{key}" for key in keys), deadline_s=300)[0] == 0, 600)

    keys = range(3, count + 1)
    split(keys[::KEYS_A_COMMAND])
    with ThreadPoolExecutor(SPLITTERS) as pool:
        list(pool.map(split, (keys[at:at + KEYS_A_COMMAND] for at in range(0, len(keys), KEYS_A_COMMAND))))


def idle(cluster, options):
    def count(node):
        with node.connect(timeout_s=300) as connection:
            return connection.query("SELECT count(*) FROM t").value == str(options.ranges)

    def report_count(what, node):
        print(f"a count over all of them {what}: {timed(until, 'a count', lambda: count(node), 300):.1f} s")

    with cluster[1].connect() as connection:
        connection.query(f"INSERT INTO t SELECT id, '' FROM generate_series(1, {options.ranges}) id")
    time.sleep(10 / options.shrink)
    few = watch_idle(cluster, "soon after the last write", 10 / options.shrink)
    split_rows(cluster, options.ranges)
    leader = await_leaders_together(cluster, options)
    time.sleep(10 / options.shrink)
    watch_idle(cluster, "in the first minute", 60 / options.shrink)  # each new range still has to look at its records, which wakes the clock
    many = watch_idle(cluster, "in the next two", 120 / options.shrink)
    print("a range takes", ", ".join(f"{(now - then) / options.ranges:.1f} KiB" for now, then in zip(many, few)))
    report_count("while they sleep", leader)
    with leader.connect(timeout_s=300) as connection:
        elections = counter(cluster, "raft_leader_changes")
        took = timed(connection.query, "UPDATE t SET v = 'new'")
        print(f"one commit in all of them: {took:.1f} s, {counter(cluster, 'raft_leader_changes') - elections} changes of leader")
        expect_rows(connection, options.ranges, "v = 'new'")
    leader.kill()
    report_count("after their leader's death", cluster[leader.number % 3 + 1])
    cluster.kill_all()
    for node in cluster.nodes:
        node.start()
    report_count("after the death of all nodes", leader)


class Failover(NamedTuple):
    """Times are in seconds. A write's time includes its retries."""
    ranges: int  # that the dead node led
    first_write_s: float  # from kill -9 until every client has had a write acknowledged
    longest_write_s: float  # of all writes until then, or until all ranges have leaders if that is later
    all_leaders_s: float  # from kill -9 until the surviving nodes lead all ranges
    writes: int  # acknowledged, and found afterwards


def groups_led(node):
    page = urllib.request.urlopen(f"http://127.0.0.1:{node.port}/metrics").read().decode()
    return int(re.search(r"^cairn_raft_groups_led (\d+)", page, re.M).group(1))


def await_quiescence(cluster, seconds):
    """Until the nodes exchange little more than their own heartbeats, of which there are 120 a second."""
    def is_quiet():
        before = counter(cluster, "raft_messages_sent")
        time.sleep(seconds)
        return counter(cluster, "raft_messages_sent") - before < 500 * seconds + 500
    until("the ranges are idle", is_quiet, 600)


def write_until(finished, connection, rows):
    """Updates random rows, at least one. Returns (row, value, start, end) for every write, in order."""
    def update():
        try:
            return connection.query(f"UPDATE t SET v = '{value}' WHERE id = {row}").count == 1
        except pgwire.PgError as error:
            if error.sqlstate not in ("40001", "40003", "57P03"):
                raise AssertionError(f"a write failed: {error}") from error
            return False

    writes = []
    while not writes or not finished.wait(WRITE_PAUSE_S):
        row, value, began = random.choice(rows), str(len(writes)), time.monotonic()
        until("a write", update, 300)
        writes.append((row, value, began, time.monotonic()))
    return writes


def fail_over(cluster, options):
    count = options.ranges
    with cluster[1].connect() as connection:
        connection.query(f"INSERT INTO t SELECT id, '' FROM generate_series(1, {count}) id")
    await_leaders_together(cluster, options)  # a new range is led where its parent is
    split_rows(cluster, count)
    return kill_leader(cluster, options)


def kill_leader(cluster, options):
    """Kills the node that leads most ranges: all, unless the machine is overloaded. Clients then write through both other nodes, each to rows of its own."""
    await_quiescence(cluster, 3 / options.shrink)
    leader = max(cluster.nodes, key=groups_led)
    survivors = [node for node in cluster.nodes if node is not leader]
    count = options.ranges
    clients = min(WRITERS, count)
    connections = [survivors[number % 2].connect(timeout_s=300) for number in range(clients)]
    lost, groups, finished = groups_led(leader), sum(map(groups_led, cluster.nodes)), threading.Event()
    with ThreadPoolExecutor(clients) as pool:
        died = leader.kill()
        writers = [pool.submit(write_until, finished, connection, range(number + 1, count + 1, clients))
                   for number, connection in enumerate(connections)]
        try:
            until("all ranges have leaders", lambda: sum(map(groups_led, survivors)) >= groups, 300, 0.2)
            all_leaders_s = time.monotonic() - died
        finally:
            finished.set()
        histories = [writer.result() for writer in writers]
    writes = [write for history in histories for write in history]
    for row, value in {row: value for row, value, _, _ in writes}.items():
        found = connections[0].query(f"SELECT v FROM t WHERE id = {row}").value
        assert found == value, f"row {row} has {found!r}, but {value!r} was acknowledged"
    for connection in connections:
        connection.close()
    return Failover(ranges=lost - 1,  # the clock's group is no range
                    first_write_s=max(history[0][3] for history in histories) - died,
                    longest_write_s=max(ended - began for _, _, began, ended in writes),
                    all_leaders_s=all_leaders_s, writes=len(writes))


def measure_failover(ranges: int = 5000) -> Failover:
    """For other tools: `failover` on a cluster of its own."""
    return run_part(fail_over, argparse.Namespace(ranges=ranges, shrink=1))


def failover(cluster, options):
    result = fail_over(cluster, options)
    print(f"{result.ranges} ranges, after kill -9 of their leader: every client has written after {result.first_write_s:.2f} s, "
          f"the longest of {result.writes} writes takes {result.longest_write_s:.2f} s, all have leaders after {result.all_leaders_s:.1f} s")


def load(cluster, options):
    """The other client writes where the load is, in the range that is split all the time."""
    rows = options.megabytes * 1024 * 1024 // ROW_BYTES // ROWS_A_STATEMENT * ROWS_A_STATEMENT
    script = os.path.join(cluster.directory, "load.sql")
    with open(script, "w", encoding="utf-8") as file:
        for first in range(0, rows, ROWS_A_STATEMENT):
            lines = (f"{key}\t{os.urandom(ROW_BYTES // 2).hex()}\n" for key in range(first, first + ROWS_A_STATEMENT))
            file.write(f"COPY t FROM STDIN;\n{''.join(lines)}\\.\n")
        os.fsync(file)
    began, pauses, elections = time.monotonic(), [], counter(cluster, "raft_leader_changes")
    psql = spawn(["psql", "-qX", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(cluster[1].port), "-f", script], stdin=subprocess.DEVNULL)
    with cluster[2].connect(timeout_s=300) as connection:
        while psql.poll() is None:
            pauses.append(timed(connection.query, f"INSERT INTO t VALUES ({rows + len(pauses)}, '')"))
            time.sleep(0.005)
        took = time.monotonic() - began
        assert connection.query("SELECT count(*) FROM t").value == str(rows + len(pauses)), "rows are missing"
    until("all sizes", lambda: all(row["size"] != "unknown" for row in cluster.ranges()))
    ranges, splits = cluster.ranges(), counter(cluster, "range_splits")
    pauses.sort()
    print(f"{rows:,} rows, {options.megabytes} MiB in {took:.0f} s: {len(ranges)} ranges, {splits} splits, the largest has "
          f"{max(float(row['size'].split()[0]) for row in ranges)} MiB; {counter(cluster, 'raft_leader_changes') - elections - splits} changes of leader")
    print(f"{len(pauses):,} writes meanwhile: median {statistics.median(pauses) * 1e3:.1f} ms, "
          f"99th percentile {pauses[len(pauses) * 99 // 100] * 1e3:.0f} ms, longest {pauses[-1] * 1e3:.0f} ms")


def bulk(cluster, options):
    """SELECT 1 needs nothing but its node's loop, so it shows for how long that is held."""
    def ask(node):
        with node.connect() as connection:
            while not finished.wait(0.002):
                waits.append(timed(connection.query, "SELECT 1"))

    rows = 10 * (10_000 // options.shrink)
    for key in range(rows // 10, rows + 1, rows // 10):
        cluster.cairn("range", "split", f"/101/1/{key}")
    await_leaders_together(cluster, options)
    for first, where in ((0, "ten ranges"), (rows, "one range")):
        waits, finished, elections = [], threading.Event(), counter(cluster, "raft_leader_changes")
        for node in cluster.nodes:
            threading.Thread(target=ask, args=(node,), daemon=True).start()
        with cluster[1].connect(timeout_s=300) as connection:
            took = timed(connection.query, f"INSERT INTO t SELECT {first} + id, repeat('x', 200) FROM generate_series(0, {rows - 1}) id")
            assert connection.query("SELECT count(*) FROM t").value == str(first + rows), "rows are missing"
        finished.set()
        print(f"{rows:,} rows of 200 bytes into {where}: {took:.2f} s; longest wait for a loop {max(waits, default=0) * 1e3:.0f} ms, "
              f"{counter(cluster, 'raft_leader_changes') - elections} changes of leader")


def await_collection(cluster, options):
    """Until the retention is over, and the collectors have found nothing more for as long again."""
    before = None
    while before != (before := counter(cluster, "mvcc_collected_keys")):
        time.sleep(2 * RETENTION_S / options.shrink)


def garbage(cluster, options):
    def count_ms():
        return statistics.median(timed(connection.query, "SELECT count(*) FROM t") for _ in range(11)) * 1e3

    leader = cluster.leader()
    with leader.connect(timeout_s=300) as connection:
        connection.query("INSERT INTO t SELECT id, '' FROM generate_series(1, 10) id")
        fresh_ms = count_ms()
        batch = 10_000 // options.shrink
        for _ in range(10 * batch):
            value = os.urandom(50).hex()
            connection.query(f"UPDATE t SET v = '{value}'")
        await_collection(cluster, options)
        expect_rows(connection, 10, f"v = '{value}'")
        files = sum(map(os.path.getsize, glob.glob(os.path.join(leader.data, "engine", "*.sst"))))
        print(f"ten rows after {100 * batch:,} updates: {files / 2 ** 20:.1f} MiB in the engine's files, "
              f"a count takes {count_ms():.1f} ms (at first {fresh_ms:.1f} ms)")
        batches = [(first, first + batch - 1) for first in range(11, 11 + 100 * batch, batch)]
        for first, last in batches:
            connection.query(f"INSERT INTO t SELECT id, '' FROM generate_series({first}, {last}) id")
        expect_rows(connection, 10 + 100 * batch)
        living_ms = count_ms()
        for first, last in batches:
            connection.query(f"DELETE FROM t WHERE id BETWEEN {first} AND {last}")
        took = timed(await_collection, cluster, options)
        expect_rows(connection, 10)
        print(f"a count of {100 * batch:,} rows takes {living_ms:.0f} ms; {took:.0f} s after all but ten were deleted, {count_ms():.1f} ms")


def run_part(part, options):
    with Cluster(flags=[f"--retention={RETENTION_S}s"] if part is garbage else []) as cluster:
        with cluster[1].connect() as connection:
            connection.query("CREATE TABLE t (id bigint PRIMARY KEY, v text)")
        return part(cluster, options)


def main():
    parts = {part.__name__: part for part in (commit, idle, failover, load, bulk, garbage)}
    parser = argparse.ArgumentParser(prog="make bench-ranges", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="?", choices=parts, help="without one: all")
    parser.add_argument("--ranges", type=int, default=5000)
    parser.add_argument("--megabytes", type=int, default=2048)
    parser.add_argument("--shrink", type=int, default=1, choices=range(1, 501), metavar="N")
    options = parser.parse_args()
    for name in [options.part] if options.part else parts:
        print(f"{name} ({os.cpu_count()} cores, load average {os.getloadavg()[0]:.1f})")
        run_part(parts[name], options)


if __name__ == "__main__":
    main()
