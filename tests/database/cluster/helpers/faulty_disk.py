"""Clusters whose disk operations hang or fail on request (faulty_disk.c), and a client that times its commits."""
import contextlib
import functools
import os
import shutil
import subprocess
import sys
import threading
import time

from cairntest import pgwire
from cairntest.check import skip
from cairntest.processes import COMPILER, ENGINE, SLOW, Cluster, temporary_directory, until
from helpers.clients import CLUSTER_TESTS


@functools.lru_cache
def library():
    if sys.platform != "linux" or SLOW > 1 or ENGINE or os.environ.get("CLUSTER_STIR"):
        skip("it needs Linux, RocksDB, stable leaders and nodes without a sanitizer")
    path = os.path.join(temporary_directory(), "faulty_disk.so")
    subprocess.run([*COMPILER, "-D_GNU_SOURCE", "-fPIC", "-shared", "-o", path,
                    os.path.join(CLUSTER_TESTS, "faulty_disk.c"), "-ldl"], check=True)
    return path


def run(node, sql):
    with node.connect(timeout_s=60) as connection:
        return connection.query(sql)


@contextlib.contextmanager
def faulty_cluster(*flags, nodes=3):
    cluster = Cluster(nodes, flags=["--placed-by-hand", "--range-size=1G", "--min-election-timeout=1s", *flags])
    for node in cluster.nodes:
        node.start(env={**os.environ, "LD_PRELOAD": library(),
                        "DISK_FAULT": f"{node.data}.fault", "DISK_FAULT_HIT": f"{node.data}.hit"})
    with cluster:
        for table in ("t (id int PRIMARY KEY, v text)", "bulk (v text)"):
            until("a table is created", lambda table=table: run(cluster[1], f"CREATE TABLE IF NOT EXISTS {table}"))
        yield cluster
    shutil.rmtree(cluster.directory)


def inject(node, fault):
    os.symlink(fault, f"{node.data}.fault")


def is_hit(node):
    return os.path.exists(f"{node.data}.hit")


class Writer(threading.Thread):
    """Inserts rows through one node, and notes when each acknowledged one was sent and answered."""

    def __init__(self, node, pause_s=0.005):
        super().__init__(daemon=True)
        self.pause_s = pause_s
        self.node, self.acknowledged, self.stopping = node, [], threading.Event()
        self.start()

    def run(self):
        row = self.node.number * 1_000_000
        while not self.stopping.wait(0.005):
            with contextlib.suppress(pgwire.PgError, pgwire.Lost), self.node.connect() as connection:
                while not self.stopping.wait(self.pause_s):
                    row, sent = row + 1, time.monotonic()
                    connection.query(f"INSERT INTO t VALUES ({row}, 'x')")
                    self.acknowledged.append((row, sent, time.monotonic()))

    def await_commit(self, since):
        """Seconds from `since` until a row that was sent after it was acknowledged."""
        return until(f"a commit through node {self.node.number}",
                     lambda: next((answered - since for _, sent, answered in self.acknowledged if sent > since), None))

    def stop(self):
        self.stopping.set()
        self.join()
        return {row for row, _, _ in self.acknowledged}
