"""Clusters on small file systems, and a table that must survive when they fill up."""
import contextlib
import inspect
import os
import shutil
import sys

from cairntest import pgwire, processes
from cairntest.check import equal, skip
from cairntest.processes import SLOW, Cluster, run_program, until

MIB = 1024 * 1024
ROWS = 100
RESERVE_MIB = 96  # with less free space than this and the size of its tables, a node refuses ordinary writes
RANDOM_KB = "encode(gen_random_bytes(500), 'hex')"


def fill(connection):
    connection.query("CREATE TABLE ledger (id int4 PRIMARY KEY, amount int8 NOT NULL, note varchar(5))")
    values = ", ".join(f"({k}, {k * k}, 'n{k}')" for k in range(ROWS))
    equal(f"INSERT 0 {ROWS}", connection.query(f"INSERT INTO ledger VALUES {values}").tag)


def ledger_is_intact(node, timeout_s=30 * SLOW):
    with node.connect(timeout_s=timeout_s, connect_timeout_s=timeout_s) as connection:
        equal([(str(ROWS), str(sum(k * k for k in range(ROWS))))],
              connection.query("SELECT count(*), sum(amount) FROM ledger").rows, f"through node {node.number}")


def run(node, script, timeout_s=120 * SLOW, **settings):
    """The result of the script's last statement."""
    with node.connect(timeout_s=timeout_s, **settings) as connection:
        return connection.run(script)[-1]


def accepts_writes(node):
    try:
        run(node, "INSERT INTO big VALUES (-1, 'probe') ON CONFLICT (id) DO UPDATE SET body = 'probe'")
        return True
    except pgwire.PgError as error:
        if error.sqlstate != "53100":
            raise
        return False


def running_jobs(node):
    return [row[0] for row in run(node, "SHOW JOBS").rows if row[3] == "running"]


def unharmed(cluster, pids):
    """Every node is the process it was, serves, and shows the ledger."""
    for node, pid in zip(cluster.nodes, pids):
        assert node.running and node.process.pid == pid, f"node {node.number} has ended:\n{node.log_tail()}"
        ledger_is_intact(node)


class Ballast:
    """A file that takes room from a file system."""

    def __init__(self, directory, size_mib=0):
        self.path = os.path.join(directory, "ballast")
        self.file = open(self.path, "wb", buffering=0)
        for _ in range(size_mib):
            self.file.write(bytes(MIB))

    def top_up(self):
        """All that is left."""
        block = bytes(64 * 1024)
        while block:
            try:
                while self.file.write(block) == len(block):
                    pass
            except OSError:
                pass
            block = block[:len(block) // 4]

    def leave(self, free_mib):
        """Grows until no more than so much is free."""
        excess = shutil.disk_usage(self.path).free - free_mib * MIB
        if excess > 0:
            with contextlib.suppress(OSError):  # a node may have taken some of it meanwhile
                os.posix_fallocate(self.file.fileno(), self.file.seek(0, os.SEEK_END), excess)
            self.file.seek(0, os.SEEK_END)

    def drop(self):
        self.file.close()
        os.remove(self.path)


def fill_disks(cluster, disks):
    """Leaves most of the reserve."""
    ballasts = [Ballast(disk) for disk in disks]

    def refuses():
        for ballast in ballasts:
            ballast.leave(RESERVE_MIB - 30)
        return not accepts_writes(cluster[1])
    until("writes are refused", refuses)
    return ballasts


def disk_full(sizes_mib, act, flags=()):
    """A cluster with its data on small disks: sizes_mib[k] for node k + 1, None: the ordinary disk."""
    disks = [size and processes.mount_small(size) for size in sizes_mib]
    if any(size and not disk for size, disk in zip(sizes_mib, disks)):
        return in_a_namespace(inspect.stack()[1].function)
    cluster = Cluster(nodes=len(sizes_mib), flags=flags, logs=processes.temporary_directory())
    for node, disk in zip(cluster.nodes, disks):
        if disk:
            node.data = os.path.join(disk, f"n{node.number}")
    with cluster:
        with cluster[1].connect() as connection:
            fill(connection)
            connection.query("CREATE TABLE big (id int4 PRIMARY KEY, body text)")
        return act(cluster, disks)


def in_a_namespace(name, deadline_s=300):
    """Who may not mount may do so in a user namespace: the test again, in there."""
    unshare = ["unshare", "--user", "--map-root-user", "--mount"]
    assert "CLUSTER_IN_NAMESPACE" not in os.environ, "the mount failed in the namespace too"
    if not shutil.which("unshare") or run_program([*unshare, "mount", "-t", "tmpfs", "tmpfs", "/tmp"])[0] != 0:
        skip("a small file system needs root or user namespaces, on Linux")
    code, text = run_program([*unshare, sys.executable, sys.argv[0], name], deadline_s,
                             env={**os.environ, "CLUSTER_IN_NAMESPACE": "1", "CAIRN_RESULT": ""})
    assert code == 0, text
