"""Each kind of disk operation, on each kind of file, hangs, fails or is slow on a leader or a follower.

CLUSTER_DISK_FAULTS=1 runs the whole matrix. The deadlines only end a test that hangs; the times are printed."""
import contextlib
import itertools
import os
import re
import shutil
import signal
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, say, skip, slow, soak, test, within
from cairntest.processes import Cluster, until
from helpers.faulty_disk import Writer, faulty_cluster, inject, is_hit, run
from helpers.nodes import leader_of_everything
from helpers.statements import random_text

EVERYTHING = os.environ.get("CLUSTER_DISK_FAULTS")
COMPLAINT = "a thread is blocked|disk stalled|storage is damaged|fatal: "
COLD_ROWS = 400


# ---- workloads that make the victim use a file -------------------------------------------------------

def idle(victim, healthy):
    pass


def fill_log(victim, healthy):
    run(healthy, f"INSERT INTO bulk SELECT {random_text(100000)} FROM generate_series(1, 20)")


def compact(victim, healthy):
    """Defragmenting flushes the whole engine, and compacts the tables that hold the etcd key."""
    for node, path, body in ((healthy, "kv/put", b'{"key":"YQ=="}'), (victim, "maintenance/defragment", b"{}")):
        urllib.request.urlopen(f"http://127.0.0.1:{node.port}/v3/{path}", body, timeout=30).close()


def spill(victim, healthy):
    run(victim, "SET work_mem = '64kB';"
                "SELECT md5(g::text) FROM generate_series(1, 50000) g ORDER BY 1 OFFSET 49999")


def receive_snapshot(victim, healthy):
    victim.cluster.cairn("range", "move", victim.cluster.moved_range, "4", str(victim.number), "--wait=5")


def catch_up(victim, healthy):
    for node in victim.cluster.nodes:
        if node is not victim and not node.running:
            node.start()


def prepare(workload, cluster, victim, healthy):
    if workload is receive_snapshot:
        cluster.add()
        equal(0, *cluster.cairn("range", "split", "/9999"))
        cluster.moved_range = cluster.ranges()[-1]["range"]
        until("a replica leaves",
              lambda: cluster.cairn("range", "move", cluster.moved_range, str(victim.number), "4")[0] == 0)
    if workload is catch_up:  # with more entries than the leader keeps in memory
        cluster[6 - victim.number - healthy.number].kill()
        for _ in range(20):
            until("a large write", lambda: not fill_log(victim, healthy))


def provoke(workload, victim, healthy):
    """Repeats the workload until it meets the fault. It may fail or hang then."""
    done = threading.Event()

    def repeat():
        while not is_hit(victim) and not done.wait(0.05):
            with contextlib.suppress(Exception):
                workload(victim, healthy)
    threading.Thread(target=repeat, daemon=True).start()
    try:
        until("the node meets the fault", lambda: is_hit(victim), 120)
    finally:
        done.set()


# ---- the matrix --------------------------------------------------------------------------------------

# RocksDB ignores a failure to preallocate or remove a table, which only affects disk space.
# Followers do not read their WAL.
FILES = {
    "wal": ("*/log/*", dict(write=idle, sync=idle, read=catch_up,
                            open=fill_log, allocate=fill_log, rename=fill_log, remove=fill_log)),
    "wal_directory": ("*/log", dict(sync=fill_log)),
    "table": ("*.sst", dict.fromkeys(("open", "allocate", "write", "sync", "read", "remove"), compact)),
    "manifest": ("*/MANIFEST-*", dict(write=compact, sync=compact)),
    "engine_directory": ("*/engine", dict(sync=compact, stat=idle)),
    "control_file": ("*/control", dict(write=idle, sync=idle)),
    "spill_file": ("*/spill*", dict.fromkeys(("open", "write", "read", "remove"), spill)),
    "snapshot": ("*/snapshots/*", dict.fromkeys(("open", "write", "sync", "read"), receive_snapshot)),
}
LEFT_OUT = ("table_allocate_fail", "table_remove_fail",
            "wal_read_hangs_on_a_follower", "wal_read_fails_on_a_follower")
SAMPLE = ("table_sync_hangs_on_a_leader", "control_file_write_fails_on_a_leader",
          "wal_write_fails_on_a_leader", "wal_sync_fails_on_a_leader", "wal_sync_fails_on_a_follower",
          "table_write_crawls_on_a_leader_with_a_node_down")


def await_failover(cluster, victim):
    def is_written_off():
        text = cluster.cairn("status")[1]
        nodes, _, groups = text.partition("\n\n")
        leaders = set(re.findall(r"(?m)^ *(?:\d+|system|clock) +\| +(\S+) ", groups))
        return ("no other may fail" in text and leaders and not leaders & {"-", str(victim.number)} and
                re.search(rf":{victim.port} +\| (down|damaged|disk stalled|lagging) ", nodes))
    until("cairn status does not count on the node", is_written_off, 60, every_s=0.5)


def check_cell(fault, workload, role):
    with faulty_cluster() as cluster:
        leader = leader_of_everything(cluster)
        other = cluster[leader.number % 3 + 1]
        victim, healthy = (leader, other) if role == "leader" else (other, leader)
        prepare(workload, cluster, victim, healthy)
        writer = Writer(healthy, pause_s=0.1)
        try:
            writer.await_commit(time.monotonic())
            logged = len(victim.log_text())
            inject(victim, fault)
            provoke(workload, victim, healthy)
            began = time.monotonic()
            complaint = until("the node logs it",
                              lambda: re.search(f"({COMPLAINT}).*", victim.log_text()[logged:]), every_s=0.1)
            say(f"after {time.monotonic() - began:.1f} s: {complaint[0][:120]}")
            await_failover(cluster, victim)
            writer.await_commit(time.monotonic())
        finally:
            acknowledged = writer.stop()
        pause_s = max(b[2] - a[2] for a, b in zip(writer.acknowledged, writer.acknowledged[1:]))
        say(f"the longest pause between commits was {pause_s:.1f} s")
        os.remove(f"{victim.data}.fault")
        if fault.startswith("fail"):
            victim.kill()
            victim.start()
        until("the node counts again", lambda: "1 more may fail" in cluster.cairn("status")[1], 60, every_s=0.5)
        until("the node leads", lambda: cluster.cairn("range", "transfer", "16", str(victim.number))[0] == 0)
        stored = until("a read", lambda: run(victim, "SELECT id FROM t"))
        equal(set(), acknowledged - {int(row[0]) for row in stored.rows})


def check_slow_cell(fault, state, role, is_third_down):
    """Commits go on. `state` is what cairn status comes to say of the node, if the fault has one."""
    with faulty_cluster("--cache=32M") as cluster:
        leader = leader_of_everything(cluster)
        other = cluster[leader.number % 3 + 1]
        victim, healthy = (leader, other) if role == "leader" else (other, leader)
        if is_third_down:
            cluster[other.number % 3 + 1].kill()
        inject(victim, fault)
        value = os.urandom(10000).hex()

        def is_named():
            with contextlib.suppress(Exception):
                run(healthy, f"INSERT INTO bulk SELECT '{value}' FROM generate_series(1, 100)")
            return re.search(rf":{victim.port} +\| {state} ", cluster.cairn("status")[1])
        if state:
            until(f"the node is {state}", is_named, 180, every_s=0.01)
            within(victim.log_text(), state)
        if state == "lagging" or (state and not is_third_down):
            await_failover(cluster, victim)
        for row in range(3):
            until("a commit", lambda row=row: run(healthy, f"INSERT INTO t VALUES ({row}) ON CONFLICT DO NOTHING"), 90)
        assert is_hit(victim)
        os.remove(f"{victim.data}.fault")
        until("the node recovers", lambda: re.search(rf":{victim.port} +\| up ", cluster.cairn("status")[1]), 90,
              every_s=0.5)


def add_cell(name, check, *arguments):
    def cell():
        check(*arguments)
    cell.__name__ = name
    if not name.startswith(LEFT_OUT):
        (slow if name in SAMPLE else soak("CLUSTER_DISK_FAULTS"))(cell)


for _file, (_pattern, _workloads) in FILES.items():
    for _operation, _mode, _role in itertools.product(_workloads, ("hang", "fail"), ("leader", "follower")):
        add_cell(f"{_file}_{_operation}_{_mode}s_on_a_{_role}", check_cell,
                 f"{_mode} {_operation} {_pattern}", _workloads[_operation], _role)

for _file, _operation, _state in (("table", "write", "lagging"), ("wal", "sync", "disk stalled"),
                                  ("wal", "write", None)):
    for _role, _down in itertools.product(("leader", "follower"), ("", "_with_a_node_down")):
        add_cell(f"{_file}_{_operation}_crawls_on_a_{_role}{_down}", check_slow_cell,
                 f"crawl {_operation} {FILES[_file][0]}", _state, _role, bool(_down))


# ---- beyond the matrix -------------------------------------------------------------------------------

@test
def reads_that_hang_on_the_leader_are_answered_by_the_next_one():
    with faulty_cluster("--cache=4M") as cluster, ThreadPoolExecutor() as pool:
        for first in range(0, COLD_ROWS, 100):
            until("rows are inserted", lambda first=first: run(
                cluster[1], f"INSERT INTO t SELECT {first} + g, repeat('x', 20000) FROM generate_series(1, 100) g "
                            "ON CONFLICT DO NOTHING"))
        victim = leader_of_everything(cluster)
        compact(victim, victim)
        inject(victim, "hang read *.sst")
        sums = [pool.submit(run, node, "SELECT sum(length(v)) FROM t") for node in cluster.nodes]
        for node, total in zip(cluster.nodes, sums):
            # The loop does a few reads itself. If one of them comes first, the node cannot answer its own clients.
            if not (node is victim and total.exception() and "thread=event_loop" in victim.log_text()):
                equal(str(COLD_ROWS * 20000), total.result().value)
        if is_hit(victim):
            await_failover(cluster, victim)
        else:
            assert cluster.leader() is not victim, "the rows were cached"
            skip("the leader changed before the reads")


@slow
def a_node_whose_disk_hangs_can_be_stopped():
    cases = [("hang stat *", idle, "event_loop"), ("hang sync *.sst", compact, "engine")]
    for fault, workload, thread in cases[:2 if EVERYTHING else 1]:
        with faulty_cluster(nodes=1) as cluster:
            inject(cluster[1], fault)
            provoke(workload, cluster[1], cluster[1])
            cluster[1].process.terminate()
            equal(1, cluster[1].await_end())
            within(cluster[1].log_text(), f"thread={thread}", "a disk operation hangs")


@slow
def a_node_whose_loop_hangs_lets_its_clients_go_unless_it_was_suspended_or_has_the_only_copy():
    with faulty_cluster("--hang-timeout=3s") as cluster, faulty_cluster("--hang-timeout=1s", nodes=1) as alone:
        alone.flags += ["--gateway", "--hang-timeout=0"]
        alone.add()
        cluster[2].process.send_signal(signal.SIGSTOP)
        with cluster[1].connect():
            for node in (alone[1], cluster[1]):
                inject(node, "hang stat *")
            equal(1, cluster[1].await_end())
        within(cluster[1].log_tail(), "the event loop has hung for 3 s")
        cluster[2].process.send_signal(signal.SIGCONT)
        os.remove(f"{alone[1].data}.fault")
        for node in (cluster[2], alone[1]):
            until("a commit", lambda node=node: run(node, "INSERT INTO bulk VALUES ('')"))


@test
def a_node_exits_when_its_directory_is_deleted_or_replaced():
    def replace(path):
        os.rename(path, f"{path}.old")
        os.mkdir(path)

    def empty(path):
        for name in os.listdir(path):
            os.remove(os.path.join(path, name))
    for change, folder in ((empty, "/log"), (shutil.rmtree, "/engine"), (replace, "/log"), (replace, "")):
        with Cluster(nodes=1) as cluster:
            until("the next segment is ready", lambda: len(cluster[1].segments()) > 1)
            change(cluster[1].data + folder)
            equal(1, cluster[1].await_end())
            within(cluster[1].log_tail(), "fatal", cluster[1].data + folder)


@soak("CLUSTER_DISK_FAULTS")
def an_engine_that_only_refuses_writes_gives_way_and_its_memory_is_bounded():
    with faulty_cluster("--cache=32M") as cluster:
        victim = leader_of_everything(cluster)
        inject(victim, "deadlock sync *.sst")  # to the watchdog, the thread looks idle
        for _ in range(160):
            until("a large write", lambda: not fill_log(victim, cluster[victim.number % 3 + 1]), 120)
        await_failover(cluster, victim)
        within(victim.log_text(), "disk stalled: the engine accepts no writes")
        with open(f"/proc/{victim.process.pid}/status") as status:
            resident_mib = int(re.search(r"RssAnon:\s+(\d+)", status.read())[1]) // 1024
        assert resident_mib < 300, f"it holds {resident_mib} MiB after 305 MiB of writes"
