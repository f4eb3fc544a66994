"""Disks whose syncs hang or crawl, under write load, while the processes and the network stay healthy."""
import contextlib
import os
import platform
import subprocess
import time

from cairntest.check import equal, say, skip, slow, test, within
from cairntest.processes import COMPILER, SLOW, Cluster, until
from helpers.clients import CLUSTER_TESTS
from helpers.faulty_disk import Writer
from helpers.nodes import leader_of_everything, page
from helpers.statements import random_text

STALLED_MS, SLOW_MS = 3_600_000, 700


@contextlib.contextmanager
def cluster_with_faulty_disks():
    if platform.system() != "Linux" or SLOW > 1:
        skip("syncs are delayed on Linux, in nodes without a sanitizer")
    cluster = Cluster()
    library = os.path.join(cluster.directory, "slow_disk.so")
    subprocess.run([*COMPILER, "-D_GNU_SOURCE", "-fPIC", "-shared", "-o", library,
                    os.path.join(CLUSTER_TESTS, "slow_disk.c")], check=True)
    for node in cluster.nodes:
        node.start(env={**os.environ, "LD_PRELOAD": library, "SLOW_DISK": f"{node.data}.delay",
                        "LOOP_SYNCS": f"{node.data}.loop"})
    with cluster:
        with cluster[1].connect() as connection:
            connection.query("CREATE TABLE t (id int PRIMARY KEY, v text)")
        yield cluster


def delay_syncs(node, milliseconds):
    with open(f"{node.data}.delay", "wb") as file:
        file.truncate(milliseconds)


def fail_over(delay_ms):
    with cluster_with_faulty_disks() as cluster:
        victim = leader_of_everything(cluster)
        healthy = cluster[victim.number % 3 + 1]
        writers = [Writer(healthy), Writer(victim)]
        writers[0].await_commit(time.monotonic())

        delay_syncs(victim, delay_ms)
        began = time.monotonic()
        took = [writer.await_commit(began) for writer in writers]
        say(f"commits resume after {took[0]:.2f} s on a healthy node and {took[1]:.2f} s on the affected one")
        until("the node leads nothing",
              lambda: not {"-", str(victim.number)} & {row["leader"] for row in cluster.status_table(1)})
        within(victim.log_text(), "disk stalled", "the disk is stalled: transferring leaderships")
        until("the status shows the stall", lambda: "disk stalled" in cluster.cairn("status")[1])
        within(cluster.cairn("status")[1], "no other may fail", f"the disk of node {victim.number}")
        equal(503, page(victim, "/health/storage")[0])

        # More than the two segments that the WAL has ready.
        with healthy.connect() as connection:
            for row in range(40):
                until("a large row commits", lambda row=row: connection.query(
                    f"INSERT INTO t VALUES ({row}, {random_text(1000000)}) ON CONFLICT DO NOTHING"))
        writers[1].await_commit(time.monotonic())
        assert not os.path.exists(f"{victim.data}.loop"), "the node has synced on its event loop"

        delay_syncs(victim, 0)
        until("the node says that its disk is back", lambda: "the disk responds again" in victim.log_text())
        acknowledged = writers[0].stop() | writers[1].stop()
        cluster.await_converged()
        healthy.kill()  # from now on every commit needs the recovered disk

        def rows():
            with victim.connect() as connection:
                connection.query("INSERT INTO t VALUES (-1, '') ON CONFLICT (id) DO UPDATE SET v = 'y'")
                return {int(row[0]) for row in connection.query("SELECT id FROM t").rows}
        equal(set(), acknowledged - until("the recovered node commits", rows))


@test
def a_leader_with_a_stalled_disk_gives_way_and_returns():
    fail_over(STALLED_MS)


@slow
def a_leader_with_a_slow_disk_gives_way_and_returns():
    fail_over(SLOW_MS)


@slow
def a_cluster_in_which_every_disk_is_slow_keeps_committing():
    with cluster_with_faulty_disks() as cluster:
        leader = leader_of_everything(cluster)
        for node in cluster.nodes:
            delay_syncs(node, SLOW_MS)
        writer = Writer(leader)
        took = [writer.await_commit(time.monotonic()) for _ in range(5)]
        say(f"the longest wait for a new commit was {max(took):.2f} s")
        writer.stop()
        for node in cluster.nodes:
            within(node.log_text(), "disk stalled")
